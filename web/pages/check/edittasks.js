// Tasks of console.js about forms whose row changes while they are open, and about saves that must be refused.

import { once } from "node:events";
import { createServer } from "node:net";
import { card, confirm, examine, expect, fold, save, signIn } from "./browser.js";
import { logIn, password } from "./cluster.js";

const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

// elsewhere does what another administrator does in the meantime.
async function elsewhere(cluster, method, path, body) {
	const headers = { Authorization: `Bearer ${cluster.admin.token}`, "Content-Type": "application/json" };
	const answer = await fetch(`${cluster.url}/api/v1/${path}`, { method, headers, body: JSON.stringify(body) });
	expect(`${method} ${path} ${await answer.text()}`, answer.ok, true);
}

// deadEnd is the address of a server that hangs up.
async function deadEnd() {
	const server = createServer((connection) => connection.destroy()).listen(0, "127.0.0.1").unref();
	await once(server, "listening");
	return `127.0.0.1:${server.address().port}`;
}

// saveAndClose saves the form of a sheet.
async function saveAndClose(page) {
	await press(page, "Save");
	await page.getByRole("dialog").waitFor({ state: "detached" });
}

export const editTasks = ({ cluster, open, read, create }) => ({
	async "limit a group's memberships, and give it for a reason"() {
		await create("groups", { name: "Traders" });
		const page = await open({ path: "/groups?open=Traders&tab=managers" });
		await page.getByLabel("Require a second person").check();
		await page.getByLabel("Longest membership").fill("0.5");
		await save(card(page, "Managers"));
		const group = await read("/api/v1/admin/groups/Traders");
		expect("the options", `${group.require_second_person} ${group.max_membership}`, "true 43200");

		const { id } = await create("users", { username: "trader", without_password: true });
		await page.goto(`${cluster.url}/console/users?open=${id}&tab=access`);
		const form = card(page, "Groups and roles");
		await form.getByRole("checkbox", { name: "Traders" }).check();
		await form.getByLabel("Reason").fill('Ticket "7"');
		await save(form);
		await page.goto(`${cluster.url}/console/users?open=${id}&tab=history`);
		await page.getByText('“Ticket "7"”').first().waitFor();
		await page.context().close();
	},

	async "keep somebody else's change of a nested field, and of one with its own notation"() {
		const workload = { issuer: `https://${await deadEnd()}`, subject: "first" };
		await create("clients", { client_id: "merged", name: "Merged", grant_types: ["client_credentials"], workload });
		await elsewhere(cluster, "PATCH", "admin/clients/merged", { is_active: false }); // so that it has no access to lose
		const page = await open({ path: "/clients?open=merged&tab=workload" });
		page.quiet = true; // the refusals are on the browser's console
		const saveBoth = async (form, change) => {
			await elsewhere(cluster, "PATCH", "admin/clients/merged", change);
			await press(form, "Save");
			await form.getByText("While you were editing").waitFor();
			await save(form);
		};
		await page.getByLabel("Subject", { exact: true }).fill("second");
		await saveBoth(fold(page, "Workload identity"), { workload: { ...workload, claims: { ref: "main" } } });

		await page.goto(`${cluster.url}/console/clients?open=merged&tab=keycloak`);
		await page.getByLabel("Role names").fill("accountant = books");
		await saveBoth(card(page, "For applications written for Keycloak"), { role_names: { "shop-agent": { name: "agent" } } });

		const client = await read("/api/v1/admin/clients/merged");
		expect("the workload", `${client.workload.subject} ${client.workload.claims?.ref}`, "second main");
		expect("the renamed roles", Object.keys(client.role_names).toSorted().join(), "accountant,shop-agent");
		await page.context().close();
	},

	async "keep both changes of a site profile, and hear of another value for a setting"() {
		const { id } = await create("site-profiles", { name: "ferries" });
		const page = await open({ path: `/sites?open=profile&id=${id}` });
		page.quiet = true; // the refusal is on the browser's console
		await page.getByLabel("Security settings").fill("MAX_LOGIN_ATTEMPTS=3");
		await elsewhere(cluster, "PATCH", `admin/site-profiles/${id}`, { max_age: 7200 });
		for (const outcome of ["Maximum time without an update: 2 hours", "The profile is saved"]) {
			await press(page, "Preview");
			await press(page, "Save");
			await page.getByText(outcome).waitFor();
		}
		const profile = await read(`/api/v1/admin/site-profiles/${id}`);
		expect("the profile", `${profile.max_age} ${profile.settings.MAX_LOGIN_ATTEMPTS}`, "7200 3");
		await elsewhere(cluster, "DELETE", `admin/site-profiles/${id}`);

		await page.goto(`${cluster.url}/console/settings?open=KEYSTONE_SMS_PER_HOUR`);
		await page.getByLabel("Value").fill("9");
		await elsewhere(cluster, "PATCH", "admin/settings", { settings: { KEYSTONE_SMS_PER_HOUR: "7" } });
		await press(page, "Save");
		await page.getByText("Value (you also edited this field): 7").waitFor();
		await examine(page, "conflict of a setting");
		await saveAndClose(page);
		const { settings } = await read("/api/v1/admin/settings");
		expect("the setting", settings.find(({ name }) => name === "KEYSTONE_SMS_PER_HOUR").value, "9");
		await page.context().close();
	},

	async "let nobody in when two administrators each remove one of the two allowed groups"() {
		await create("groups", { name: "Port watch" });
		await create("groups", { name: "Starboard watch" });
		await create("clients", { client_id: "watches", name: "Watches", redirect_uris: ["https://watches.example.com/callback"], allowed_groups: ["Port watch", "Starboard watch"] });
		const page = await open({ path: "/clients?open=watches&tab=access" });
		page.quiet = true; // the refusal is on the browser's console
		await page.getByRole("checkbox", { name: "Port watch" }).uncheck();
		await elsewhere(cluster, "PATCH", "admin/clients/watches", { allowed_groups: ["Port watch"] });
		for (const outcome of ["While you were editing", "Choose at least one group or role"]) {
			await press(page, "Save");
			await page.getByText(outcome).waitFor();
		}
		await page.context().close();
	},

	async "save the order of a directory's servers, and keep what its form has no field for"() {
		const addresses = [`ldaps://${await deadEnd()}`, `ldaps://${await deadEnd()}`];
		const { id } = await create("providers", { kind: "ldap", name: "ordered", title: "Ordered", addresses, client_id: "cn=keystone", client_secret: password, base_dn: "dc=example", trust_email: true, enabled: false });
		const page = await open({ path: `/providers?open=${id}` });
		await page.getByLabel("Servers").fill(addresses.toReversed().join("\n"));
		await saveAndClose(page);
		const provider = await read(`/api/v1/admin/providers/${id}`);
		expect("the provider", `${provider.addresses} ${provider.trust_email}`, `${addresses.toReversed()} true`);
		await page.context().close();
		await elsewhere(cluster, "DELETE", `admin/providers/${id}`);
	},

	async "see the saved values in a sheet that is opened again, and hear that its row is gone"() {
		const { id } = await create("roles", { name: "reopened" });
		const page = await open({ path: `/roles?search=reopened&open=${id}` });
		await page.getByLabel("Description").fill("Saved before");
		await saveAndClose(page);
		await page.getByRole("link", { name: /^reopened/ }).click();
		await page.waitForFunction(() => document.querySelector("dialog [name=description]")?.value === "Saved before");

		page.quiet = true; // the refusal is on the browser's console
		await elsewhere(cluster, "DELETE", `admin/roles/${id}`);
		const returnToTab = () => dispatchEvent(new Event("visibilitychange")) && document.body.textContent.includes("This was deleted or renamed");
		await page.waitForFunction(returnToTab, undefined, { polling: 500 });
		await page.context().close();
	},

	async "keep a new person's invitation when the second click of a double click lands on Done"() {
		const page = await open({ path: "/users?new=1" });
		await page.getByLabel("Username").fill("hasty");
		await press(page, "Create person");
		await page.getByRole("button", { name: "Done" }).hover();
		await page.mouse.down({ clickCount: 2 });
		await page.mouse.up({ clickCount: 2 });
		expect("the address", await page.evaluate(() => location.search), "?new=1");
		await page.context().close();
	},

	async "keep a half-filled form when the sign-in ends, and send it after signing in in another tab"() {
		const page = await open({ path: "/groups?new=1" });
		page.quiet = true; // the refusals are on the browser's console
		await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("After lunch");
		await elsewhere(cluster, "DELETE", "sessions");
		await press(page, "Create group");
		const link = page.locator("dialog form > [role=alert]").getByRole("link", { name: "Sign in in another tab" });
		const [tab] = await Promise.all([page.context().waitForEvent("page"), link.click()]);
		await tab.getByLabel("Password", { exact: true }).waitFor();
		await tab.waitForLoadState();
		await signIn(tab, cluster.admin.username, cluster.admin.password);
		await tab.close();
		await press(page, "Create group");
		await page.getByRole("heading", { level: 1, name: "After lunch" }).waitFor();
		await page.context().close();
		cluster.admin.token = await logIn(cluster, cluster.admin.username, cluster.admin.password);
	},

	async "hear what is wrong with a backup folder, an event type and a long name"() {
		const page = await open({ path: "/backups?tab=schedule" });
		page.quiet = true; // the refusals are on the browser's console
		const refusedAt = async (label, value, button) => {
			const field = page.getByLabel(label, { exact: true });
			await field.fill(value);
			await press(page, button);
			await field.and(page.locator("[aria-invalid=true]")).waitFor();
			expect(label, await field.inputValue(), value);
		};
		page.on("dialog", (question) => question.accept()); // nothing was saved
		await page.getByLabel("Public keys").fill("age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p");
		await refusedAt("Folder", "/no/such/folder", "Save");

		await page.goto(`${cluster.url}/console/webhooks?new=1`);
		await page.getByLabel("Address").fill(`http://${await deadEnd()}/events`);
		await refusedAt("Events", "user.craeted", "Create webhook");

		await page.goto(`${cluster.url}/console/users?open=${cluster.person}&tab=profile`);
		await refusedAt("First name", "a".repeat(101), "Save");
		await page.context().close();
	},

	async "hear that an enabled account has expired, and follow the link to its expiry date"() {
		const { id } = await create("users", { username: "overdue", password });
		await elsewhere(cluster, "PATCH", `admin/users/${id}`, { expires_at: "2020-01-31T17:00:00Z", is_active: false });
		const page = await open({ path: `/users?open=${id}` });
		await confirm(page, "Enable");
		await page.getByText("overdue is enabled, but can't sign in yet").waitFor();
		await page.getByRole("link", { name: "Change the expiry date" }).click();
		await page.getByLabel("Account expiry date").waitFor();
		await page.context().close();
	},

	async "create an API key with two scopes, which its finder revokes without a client"() {
		const scopes = ["read:invoices", "read:orders"];
		await create("clients", { client_id: "leaky", name: "Leaky", scopes, grant_types: ["client_credentials"] });
		const page = await open({ path: "/clients?open=leaky&tab=api-keys" });
		await confirm(page, "Create an API key", async (question) => {
			await question.getByLabel("Name").fill("Pasted in a chat");
			await question.getByLabel("Scopes").fill(scopes.join(" "));
		});
		const token = await page.getByLabel("API key", { exact: true }).textContent();
		const keys = async () => (await read("/api/v1/admin/clients/leaky/api-keys")).api_keys;
		expect("its scopes", (await keys())[0].scopes.toSorted().join(), scopes.join());
		await fetch(`${cluster.url}/oauth2/revoke`, { method: "POST", body: new URLSearchParams({ token }) });
		expect("keys", (await keys()).length, 0);
		await page.context().close();
	},
});
