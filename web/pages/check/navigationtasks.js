// Tasks of console.js about finding things: the sidebar, the search, and the addresses of earlier releases.

import { card, examine, expect, fold, openTab } from "./browser.js";

// oldAddresses are the tabs of release 0.4.0, each with a card that it must still show.
const oldAddresses = {
	"/clients?open=web-shop": { overview: "How to connect", settings: "Name and owner", access: "People with access", claims: "Claims", "sign-in": "Sign-in options", tokens: "Tokens", security: "Security", look: "Sign-in page of this application", history: "History" },
	"/clients?open=invoice-service": { workload: "Workload identity", "explain-token": "Why was this refused?", passkeys: "Apps and websites that use passkeys", keycloak: "For applications written for Keycloak", "api-keys": "API keys", credentials: "This account's credentials, and who created them" },
	"/clients?open=web-shop&explain=ada": { access: "Why was this refused?" },
	"/clients?open=old-saml": { saml: "SAML" },
	"/settings?": { branding: "Branding", mail: "Mail server", backups: "Backup schedule", authorities: "Trusted certificate authorities" },
};

// firstSections has one search for each kind of page in the manual. The tests of the manual have the whole table.
const firstSections = {
	"restore a backup": "Back up › Restore a backup",
	"restore a backup on kubernetes": "Back up › Restore a backup on Kubernetes",
	"disable a user": "Stop access › Disable a user",
	"keystone user disable": "Commands › keystone user disable",
};

export const navigationTasks = ({ cluster, open, create }) => ({
	async "open the old addresses"() {
		await create("clients", { client_id: "old-saml", name: "Payroll", redirect_uris: ["https://payroll.example.com/acs"], saml: {} });
		const page = await open();
		const visit = (path) => page.evaluate((url) => history.pushState(null, "", url), `/console${path}`); // cheaper than loading the console again
		for (const [path, tabs] of Object.entries(oldAddresses)) {
			for (const [tab, title] of Object.entries(tabs)) {
				await visit(`${path}&tab=${tab}`);
				await card(page, title).waitFor();
			}
		}
		await visit("/settings?tab=all&section=Passwords");
		await page.getByRole("link", { name: "Maximum length" }).waitFor();
		await page.context().close();
	},

	async "see only the settings that apply to a service, or were changed"() {
		await create("clients", { client_id: "ported", name: "Ported", grant_types: ["client_credentials"], keycloak_tokens: true });
		const page = await open({ path: "/clients?open=ported" });
		await openTab(page, "Settings");
		await fold(page, "Keycloak").getByText("Keycloak's token format").waitFor();
		expect("the sections", (await page.locator(".fold > summary > strong").allTextContents()).join(), "Tokens,Security,Keycloak");
		expect("the sidebar", (await page.locator("#menu a").allTextContents()).join(), "Home,People,Groups and roles,Applications,Activity,Cluster,Settings");
		await page.getByRole("button", { name: "Show rarely needed settings" }).click();
		await fold(page, "App passkeys").waitFor();
		await page.context().close();
	},

	async "search for tasks and pages of the manual"() {
		const page = await open();
		await page.getByRole("button", { name: "Search or jump to" }).click();
		const found = (group, name) => page.getByRole("group", { name: group }).getByRole("option", { name }).first();
		for (const [typed, first] of Object.entries(firstSections)) {
			await page.getByRole("combobox").fill(typed);
			await found("Manual").getByText(first).waitFor();
		}
		for (const [typed, task, topic] of [["backup", "Schedule backups", /back ?up/i], ["radius", "Connect Wi-Fi or a VPN", /radius|wi-fi/i], ["wi-fi", "Connect Wi-Fi or a VPN", /wi-fi/i]]) {
			await page.getByRole("combobox").fill(typed);
			await found("Tasks", task).waitFor();
			await found("Manual", topic).waitFor();
		}
		await examine(page, "search");
		const [manual] = await Promise.all([page.context().waitForEvent("page"), found("Manual", /wi-fi/i).click()]);
		await manual.waitForURL(`${cluster.url}/docs/guide/**`);
		await manual.getByRole("heading", { name: /wi-fi/i }).first().waitFor();
		await page.context().close();
	},
});
