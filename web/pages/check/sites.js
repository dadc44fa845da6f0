// The life of a site, in Chromium and by the two consoles alone: enrollment by files, a block, reports, revocations, the link, retirement.
// Usage: node sites.js KEYSTONE

import { readFile } from "node:fs/promises";
import { card, chooseSituation, conclude, confirm, examine, expect, go, launch, openConsole, openTab, phone, photograph, report, save, stopAccess, wide } from "./browser.js";
import { create, logIn, password } from "./cluster.js";
import { asClient, serve } from "./serve.js";

const browser = await launch();
const clusters = [];
let center, site; // the clusters
let atCenter, atSite; // their consoles
let request, siteFingerprint, centerFingerprint, feed;

async function look(name, page) {
	for (const viewport of [phone, wide]) {
		await page.setViewportSize(viewport);
		await examine(page, name);
	}
}

const button = (page, name) => page.getByRole("button", { name, exact: true });
const offered = async (page) => (await page.locator("main > form .buttons button").allTextContents()).join(", ");
const signsIn = async (cluster, username) => Boolean(await logIn(cluster, username, password));
const fingerprintOf = (page, whom) => page.getByLabel(`Fingerprint of the ${whom}`, { exact: true }).textContent();

async function open(page, screen, row) {
	await go(page, ...screen.split(" > "));
	await page.getByRole("table").getByRole("link", { name: row }).click();
}

// saved presses a button, and returns the file that the browser saves.
async function saved(page, name) {
	const [download] = await Promise.all([page.waitForEvent("download"), button(page, name).click()]);
	return { name: download.suggestedFilename(), mimeType: "application/octet-stream", buffer: await readFile(await download.path()) };
}

const upload = (page, action, file) => confirm(page, action, (question) => question.getByLabel(/ file$/).setInputFiles(file));

// refused does something that the server refuses, of which the browser's console complains.
async function refused(page, text, act) {
	page.quiet = true;
	await act();
	await page.getByText(text).waitFor();
	page.quiet = false;
}

async function start(settings) {
	clusters.push(await serve(process.argv[2], { names: ["a"], settings }));
	return clusters.at(-1);
}

const steps = {
	async "start two clusters"() {
		center = await start();
		site = await start({ KEYSTONE_OUTBOUND_ALLOW: new URL(center.url).host });
		await create(center, "scopes", { name: "read:charts" });
		await create(center, "roles", { name: "officer", scopes: ["read:charts"], second_factor: true });
		await create(center, "groups", { name: "Crew" });
		await create(center, "groups", { name: "Bridge", roles: ["officer"] });
		await create(center, "clients", { client_id: "logbook", name: "Logbook", scopes: ["read:charts"], grant_types: ["client_credentials"] });
		for (const [username, ...groups] of [["ada", "Crew"], ["bruno", "Crew"], ["clara", "Crew"], ["david", "Bridge"], ["elif"]]) {
			await create(center, "users", { username, email: `${username}@example.com`, password, groups });
		}
		[atCenter, atSite] = await Promise.all(clusters.map((cluster) => openConsole(browser, cluster, { path: "/sites", colorScheme: cluster === site ? "dark" : "light" })));
	},

	async "the site makes its request"() {
		await look("neither", atSite);
		await atSite.getByRole("link", { name: "Make this cluster a remote site" }).click();
		await button(atSite, "Create the request").click();
		request = await saved(atSite, "Download the request");
		siteFingerprint = await fingerprintOf(atSite, "site");
	},

	async "the center previews it, adds the site and makes the first feed"() {
		await atCenter.getByRole("link", { name: "Add a site" }).click();
		await atCenter.getByLabel("Or upload the join request as a file").setInputFiles({ ...request, buffer: Buffer.from(`\ufeff${request.buffer}`, "utf16le") });
		await atCenter.getByLabel("Name", { exact: true }).fill("ship7");
		for (const name of ["Crew", "Bridge", "Logbook"]) {
			await atCenter.getByRole("checkbox", { name, exact: true }).check();
		}
		await atCenter.getByLabel("Maximum time without an update").fill("7");
		await button(atCenter, "Preview").click();
		await card(atCenter, "Preview").getByText("ada, bruno, clara, david").waitFor();
		expect("the site's fingerprint", await fingerprintOf(atCenter, "site"), siteFingerprint);
		await look("add", atCenter);
		await atCenter.getByLabel("The site shows the same fingerprint").check();
		await button(atCenter, "Add the site").click();
		feed = await saved(atCenter, "Download people to send to the site");
		centerFingerprint = await fingerprintOf(atCenter, "main cluster");
		await card(atCenter, "What the site gets").getByText("7 days").waitFor();
		await look("first feed", atCenter);
	},

	async "the site joins, with the right fingerprint only"() {
		await atSite.getByLabel("Feed file").setInputFiles(feed);
		await button(atSite, "Check the feed").click();
		const fingerprint = atSite.getByRole("textbox", { name: "Fingerprint that the main cluster's administrator gave you" });
		await fingerprint.fill(siteFingerprint);
		await atSite.getByLabel("This site can't reach the main cluster").check();
		await refused(atSite, "fingerprint that you gave does not match the key that signed", () => button(atSite, "Join").click());
		await look("join", atSite);
		await fingerprint.fill(centerFingerprint);
		await button(atSite, "Join").click();
		await atSite.getByRole("link", { name: "See what is left to do" }).click();
		await atSite.getByText("4 from the main cluster, 1 local").waitFor();
		await look("status", atSite);
		expect("Ada and Elif sign in", `${await signsIn(site, "ada")} ${await signsIn(site, "elif")}`, "true false");
	},

	async "a fed application gets a secret, and what is fed is read-only"() {
		await card(atSite, "Applications with no client secret at this site yet").getByRole("link", { name: "logbook" }).click();
		await atSite.getByText("This application comes from the center").waitFor();
		expect("its actions", await offered(atSite), "");
		await confirm(atSite, "New secret", (question) => question.getByText("the first secret").waitFor());
		const client_secret = await atSite.getByLabel("Client secret", { exact: true }).textContent();
		expect("its token", (await asClient(`${site.url}/oauth2/token`, { client_id: "logbook", client_secret }, { grant_type: "client_credentials" })).status, 200);
		await open(atSite, "Groups and roles > Roles", "officer From main cluster");
		await atSite.getByText("This role comes from the center").waitFor();
		expect("its buttons", await atSite.getByRole("dialog").getByRole("button").count(), 1);
		await button(atSite, "Close").click();
		await open(atSite, "Groups and roles", "Crew From main cluster");
		await confirm(atSite, "Add people", async (question) => {
			await question.getByRole("checkbox", { name: "root" }).check();
			expect("who can be added", await question.getByRole("checkbox").count(), 1);
		});
		await atSite.getByText("1 person added").waitFor();
	},

	async "David gets a setup code and a site password, and Bruno is blocked"() {
		await go(atSite, "People");
		await atSite.getByRole("link", { name: "root Local" }).waitFor();
		await look("users", atSite);
		await open(atSite, "People", "david From main cluster");
		await openTab(atSite, "Credentials");
		await confirm(atSite, "Create a setup code for a second factor");
		await atSite.getByLabel("Setup code", { exact: true }).waitFor();
		await confirm(atSite, "Set a password");
		await atSite.getByText("david has a site password").waitFor();
		await atSite.getByLabel("The person must choose another password").uncheck();
		await save(atSite);
		await look("setup code", atSite);
		await open(atSite, "People", "bruno From main cluster");
		await atSite.getByText("This account comes from the center").waitFor();
		await openTab(atSite, "Profile");
		expect("his name is locked", await atSite.getByLabel("Username").isDisabled(), true);
		expect("his actions", await offered(atSite), "Help sign in, Stop access…");
		await button(atSite, "Stop access…").click();
		expect("the ways to stop him", (await atSite.locator(".choices strong").allTextContents()).join(", "), "Lost a device, Stayed signed in somewhere, Must not use this site, Must wait for an administrator");
		await button(atSite, "Cancel").click();
		await stopAccess(atSite, "Must wait for an administrator", "Lock", (question) => question.getByText("They would no longer be able to sign in").waitFor());
		await atSite.getByText("bruno is locked").waitFor();
		expect("he signs in while he is locked", await signsIn(site, "bruno"), false);
		await chooseSituation(atSite, "Help sign in", "Is locked out");
		await atSite.getByText("bruno is unlocked, and can sign in now").waitFor();
		expect("he signs in afterwards", await signsIn(site, "bruno"), true);
		await stopAccess(atSite, "Must not use this site", "Block", (question) => question.getByLabel("Reason").fill("Left at Rotterdam"));
		await button(atSite, "Lift block").waitFor();
		expect("he signs in", await signsIn(site, "bruno"), false);
	},

	async "a report shows the block, and the center's revocation is pending"() {
		await go(atSite, "Sites");
		await card(atSite, "Blocks").getByText("Left at Rotterdam").waitFor();
		await upload(atCenter, "Import a report", await saved(atSite, "Download a report"));
		await atCenter.getByText("was imported. The site has blocked 1 person").waitFor();
		await openTab(atCenter, "Site's audit log");
		await atCenter.getByText("blocked bruno").waitFor();
		await look("its audit log", atCenter);
		await openTab(atCenter, "Blocked people (1)");
		await atCenter.getByRole("link", { name: "bruno" }).click();
		await stopAccess(atCenter, "Away for now", "Disable");
		await atCenter.getByText(/Pending at 1 remote site: ship7\. Each site applies the change when it gets its next update from this cluster\. Without an update, a site can keep allowing access until \w+ \d/).waitFor();
		await go(atCenter, "Sites");
		await atCenter.getByRole("row", { name: /ship7.* in 21 days 1 1 Active/ }).waitFor(); // the deadline includes 14 days for an extension code
		await look("sites", atCenter);
	},

	async "the center sees who is ready and who administers the site, and extends its feed by a code"() {
		await open(atCenter, "Sites", "ship7");
		await openTab(atCenter, "Readiness");
		await atCenter.getByText(/\d+ of \d+ (person|people) (is|are) ready to sign in at this site/).waitFor();
		await look("readiness", atCenter);
		await openTab(atCenter, "Accounts");
		await atCenter.getByText("Administrator without a second factor").waitFor();
		await confirm(atCenter, "Create a code to extend offline use");
		const code = await atCenter.getByLabel("Extension code", { exact: true }).textContent();
		await atCenter.getByText("The access listed below was revoked in this cluster").waitFor();
		await look("extension code", atCenter);
		await confirm(atSite, "Enter an extension code", (question) => question.getByLabel("Extension code").fill(code));
		await atSite.getByText("Already used. You can get another extension").waitFor();
		await look("extended", atSite);
		await go(atCenter, "Sites");
	},

	async "a feed under a new key brings it there, and an older one is refused"() {
		await confirm(atCenter, "Replace the key");
		await atCenter.getByText("The key was replaced").waitFor();
		await open(atCenter, "Sites", "ship7");
		await upload(atSite, "Import a feed", await saved(atCenter, "Download updated people for the site"));
		await atSite.getByText("added 0, changed 1 and removed 0 records").waitFor();
		await refused(atSite, "comes from another cluster, or from before the main cluster changed its key", () => upload(atSite, "Import a feed", feed));
		await button(atSite, "Cancel").click();
		await confirm(atSite, "Lift a block");
		await atSite.getByText("Nobody is blocked").waitFor();
		expect("Bruno, whom the center has disabled, signs in", await signsIn(site, "bruno"), false);
	},

	async "a selection that drops most people takes a confirmation, and comes over the link"() {
		await confirm(atSite, "Sync with the main cluster automatically", (question) => question.getByLabel("URL of the main cluster").fill(`${center.url}/wrong`));
		await openTab(atCenter, "Settings");
		await atCenter.getByRole("checkbox", { name: "Crew", exact: true }).uncheck();
		await button(atCenter, "Preview").click();
		await atCenter.getByLabel("I confirm that 3 people will lose their account at the site").check();
		await look("settings", atCenter);
		await button(atCenter, "Save").click();
		await atCenter.getByText("The site gets the change with its next update (feed)").waitFor();
		await atSite.getByText("answered with status 404").waitFor();
		await confirm(atSite, "Change the URL for syncing", (question) => question.getByLabel("URL of the main cluster").fill(center.url));
		await atSite.getByText("1 from the main cluster, 1 local").waitFor();
	},

	async "two administrators change the site at once, and both changes stay"() {
		await atCenter.getByLabel("Variables").fill("flag=blue");
		const api = `${center.url}/api/v1/admin/sites/ship7`;
		const headers = { Authorization: `Bearer ${await logIn(center, "root", password)}`, "Content-Type": "application/json" };
		await fetch(api, { method: "PATCH", headers, body: JSON.stringify({ variables: { port: "kiel" } }) });
		await button(atCenter, "Preview").click();
		await refused(atCenter, "While you were editing", () => button(atCenter, "Save").click());
		await look("conflict", atCenter);
		await button(atCenter, "Preview").click();
		await button(atCenter, "Save").click();
		await atCenter.getByText("The site gets the change with its next update (feed)").waitFor();
		const { variables } = await (await fetch(api, { headers })).json();
		expect("its variables", `${variables.flag} ${variables.port}`, "blue kiel");
	},

	async "a profile takes over, and the list says which sites need attention"() {
		await create(center, "clients", { client_id: "wiki", name: "Wiki", redirect_uris: ["https://wiki.{site.domain}/callback"] });
		await go(atCenter, "Sites");
		await atCenter.getByRole("link", { name: "Create a profile" }).click();
		await atCenter.getByLabel("Name", { exact: true }).fill("ships");
		await atCenter.getByRole("checkbox", { name: "Wiki", exact: true }).check();
		await button(atCenter, "Create the profile").click();
		await button(atCenter, "Delete").waitFor();
		await open(atCenter, "Sites", "ship7");
		await openTab(atCenter, "Settings");
		await atCenter.getByLabel("Profile", { exact: true }).selectOption("ships");
		await button(atCenter, "Preview").click();
		await card(atCenter, "Preview").getByText("its URLs use the variable {site.domain}, which is not set for this site").waitFor();
		await button(atCenter, "Save").click();
		await atCenter.getByText("The site gets the change with its next update (feed)").waitFor();
		await go(atCenter, "Sites");
		await atCenter.getByRole("link", { name: "Some applications disabled: 1" }).click();
		await atCenter.getByRole("row", { name: /ship7.* ships .*Some applications disabled/ }).waitFor();
		await look("attention", atCenter);
		await card(atCenter, "Profiles").getByRole("link", { name: "ships" }).click();
		await atCenter.getByRole("checkbox", { name: "Wiki", exact: true }).uncheck();
		await button(atCenter, "Preview").click();
		await atCenter.getByText('The application "wiki" is removed').waitFor();
		await atCenter.getByLabel("I confirm that the access listed above will be removed from the sites").check();
		await look("profile", atCenter);
		await button(atCenter, "Save").click();
		await atCenter.getByText("The profile is saved here, and goes to its sites with their next update").waitFor();
		await open(atCenter, "Sites", "ship7");
	},

	async "the site is retired, and the passwords that it was sent are reset"() {
		await confirm(atCenter, "Retire", (question) => question.getByLabel("Type ship7").fill("ship8"));
		await atCenter.getByText("That is not the name of this site").waitFor();
		await atCenter.getByLabel("Type ship7").fill("ship7");
		atSite.quiet = true; // a retired site restarts to recreate its files, and its console's requests fail meanwhile
		await button(atCenter, "Retire").click();
		await atCenter.getByRole("link", { name: "reset the passwords" }).click();
		await confirm(atCenter, "Reset the passwords");
		const rows = String((await saved(atCenter, "Save as CSV")).buffer).split("\r\n");
		const linked = rows.filter((row) => row.includes(`"${center.url}/`)).map((row) => row.split('"')[1]);
		expect("who has a link", linked.toSorted().join(), "ada,clara,david"); // Bruno is disabled
		expect("Ada and Elif sign in", `${await signsIn(center, "ada")} ${await signsIn(center, "elif")}`, "false true");
		await look("retired", atCenter);
		await atSite.getByText("The main cluster has retired this site").waitFor();
	},
};

let step;
try {
	for (step of Object.keys(steps)) {
		await steps[step]();
		console.log(`ok: ${step}`);
	}
} catch (error) {
	report(step, error.message);
	for (const [i, context] of browser.contexts().entries()) {
		await photograph(context.pages()[0], `failed ${i}`);
	}
} finally {
	await browser.close();
	await Promise.all(clusters.map((cluster) => cluster.stop()));
}
conclude();
