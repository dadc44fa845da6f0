// Uses the console in Chromium as administrators do, against three real nodes.
// Usage: node console.js KEYSTONE [--pictures FOLDER | --only TEXT | --users NUMBER], where TEXT is a part of the addresses or names of what to check, or several with commas between.
// With --users it only measures the list of so many users.

import { spawnSync } from "node:child_process";
import { createServer } from "node:http";
import { card, conclude, examine, expect, launch, openConsole, openFold, openTab, phone, photograph, report, save, signIn, stopAccess, warnedOfLoss, wide } from "./browser.js";
import { clientTasks } from "./clienttasks.js";
import { create, logIn, password, start } from "./cluster.js";
import { editTasks } from "./edittasks.js";
import { formTasks } from "./formtasks.js";
import { listTasks } from "./listtasks.js";
import { navigationTasks } from "./navigationtasks.js";
import { organizationTasks } from "./organizationtasks.js";
import { pageTasks } from "./pagetasks.js";
import { pictures } from "./pictures.js";
import { speed } from "./speed.js";

const [keystone, option, folder] = process.argv.slice(2);
const wanted = (name) => option !== "--only" || folder.split(",").some((part) => name.includes(part));

const users = option === "--users" ? Number(folder) : 0;
const browser = await launch();
const cluster = await start(keystone, users).catch(async (error) => {
	await browser.close();
	throw error;
});
const open = (options) => openConsole(browser, cluster, options);

const tabs = (path, names) => [path, ...names.map((name) => `${path}&tab=${name}`)];
const screens = [
	...["", "/users", "/users?new=1", "/organizations", "/sessions", "/groups", "/groups?new=1", "/providers", "/providers?new=1", "/roles", "/roles?new=1", "/clients", "/clients?new=1", "/webhooks", "/webhooks?new=1", "/scopes"],
	...["/analytics", "/analytics?span=week", "/audit", "/access-report", "/access-report?role=user", "/api-keys", "/cluster", "/listeners", "/certificates", "/keys", "/backups?tab=schedule", "/imports", "/settings", "/settings?open=KEYSTONE_REGISTRATION"],
	...["branding", "mail"].map((tab) => `/settings?tab=${tab}`),
	...tabs(`/users?open=${cluster.person}`, ["profile", "access", "credentials", "sessions", "history"]),
	...tabs("/groups?open=Customer care", ["applications", "roles", "managers", "settings", "history"]),
	...tabs("/clients?open=web-shop", ["scopes", "claims", "sign-in", "tokens", "security", "passkeys", "keycloak", "look", "activity"]),
	"/clients?open=invoice-service&tab=credentials",
	"/clients?open=invoice-service&tab=keys",
];

// Each screen is accessible, in each look, and fits.
async function look() {
	const page = await open();
	for (const path of screens.filter(wanted)) {
		await page.goto(`${cluster.url}/console${path}`);
		await page.getByRole("heading", { level: 1 }).or(page.getByRole("dialog")).first().waitFor();
		for (const colorScheme of ["light", "dark"]) {
			await page.emulateMedia({ colorScheme });
			for (const viewport of [wide, phone]) {
				await page.setViewportSize(viewport);
				await examine(page, `${path.replace(cluster.person, "ada") || "/home"} ${colorScheme}`);
			}
		}
	}
	await page.context().close();
}

const tasks = {
	async "find Ada, end her sessions, and no node takes her token"() {
		const token = await logIn(cluster, "ada", password);
		const taken = async () => {
			const answers = await Promise.all(cluster.nodes.map((node) => fetch(`${node.http}/api/v1/users/me`, { headers: { Authorization: `Bearer ${token}` } })));
			return answers.map((answer) => answer.status).join(" ");
		};
		expect("before", await taken(), "200 200 200");
		const page = await open();
		await page.keyboard.press("Control+k");
		await page.keyboard.type("ada ok");
		await page.getByRole("option", { name: "Ada Okafor" }).click();
		await stopAccess(page, "Stayed signed in somewhere", "End sessions");
		await page.getByText("All nodes of this cluster have confirmed the change").waitFor();
		expect("after", await taken(), "401 401 401");
		await page.context().close();
	},

	async "create a scope, a role and a user, who can do what the role says"() {
		const page = await open({ path: "/scopes" });
		await page.getByRole("button", { name: "New scope" }).click();
		await page.getByLabel("Name", { exact: true }).last().fill("read:stock");
		await page.getByRole("button", { name: "Create scope" }).click();
		await page.getByRole("link", { name: "read:stock" }).waitFor();

		await page.getByRole("link", { name: "Roles", exact: true }).click();
		await page.getByRole("button", { name: "New role" }).click();
		await page.getByRole("dialog").getByLabel("Name").fill("storekeeper");
		await page.getByRole("checkbox", { name: "read:stock" }).check();
		await page.getByRole("button", { name: "Create role" }).click();
		await page.getByRole("link", { name: "storekeeper" }).waitFor();

		await page.getByRole("link", { name: "People", exact: true }).click();
		await page.getByRole("button", { name: "New person" }).click();
		await page.getByLabel("Email", { exact: true }).fill("olga@example.com");
		await page.getByLabel("Yes, mark the address as confirmed").check();
		await page.getByLabel("With a password that you give them").check();
		const proposal = page.getByLabel("Password", { exact: true });
		const part = (await proposal.inputValue()).slice(0, 5);
		await page.getByLabel("Username").fill(part);
		expect("the generated password contains the username", (await proposal.inputValue()).includes(part), false);
		await page.getByLabel("Username").fill("olga");
		await page.getByLabel("The person must choose another password").uncheck();
		await page.getByRole("checkbox", { name: "storekeeper" }).check();
		await page.getByRole("button", { name: "Create person" }).click();
		const secret = await page.locator("code").textContent(); // the form has a field of the same name
		const me = await fetch(`${cluster.url}/api/v1/users/me`, { headers: { Authorization: `Bearer ${await logIn(cluster, "olga", secret)}` } });
		const olga = await me.json();
		expect("her scopes", olga.scopes.includes("read:stock"), true);
		expect("her address is confirmed", olga.is_verified, true);
		await page.context().close();
	},

	async "create a service, and get a token with what is pasted"() {
		const page = await open({ path: "/clients" });
		await page.getByRole("button", { name: "New application" }).click();
		await page.getByRole("button", { name: /^Service/ }).click();
		await page.getByRole("dialog").getByLabel("Name").fill("Night report");
		await page.getByLabel("Client ID").last().fill("night-report");
		await page.getByRole("checkbox", { name: "read:orders" }).check();
		await page.getByRole("button", { name: "Create application" }).click();
		const secret = await page.getByLabel("Client secret", { exact: true }).textContent();
		const answer = await fetch(`${cluster.url}/oauth2/token`, {
			method: "POST",
			headers: { Authorization: `Basic ${btoa(`night-report:${secret}`)}` },
			body: new URLSearchParams({ grant_type: "client_credentials" }),
		});
		expect("its scope", (await answer.json()).scope, "read:orders");
		await page.getByRole("button", { name: "Done" }).click();
		await page.getByRole("link", { name: /^Night report/ }).click();
		await openTab(page, "Settings");
		const tokens = await openFold(page, "Tokens");
		await page.getByLabel("Token type").selectOption("JWT");
		await save(tokens);
		await openTab(page, "Connect");
		const keys = await openFold(page, "Key or certificate");
		await page.getByLabel("Thumbprints of the client's certificates").fill(`sha256 Fingerprint=${"AB:".repeat(31)}FF`);
		await warnedOfLoss(keys, "would lose the secret that it uses now");
		await save(keys);
		await page.getByText("With a TLS certificate", { exact: true }).waitFor();
		const { token_format, tls_client_auth_thumbprints } = await read("/api/v1/admin/clients/night-report");
		expect("its tokens and certificate", `${token_format} ${tls_client_auth_thumbprints}`, `jwt ${"q6ur".repeat(10)}q_8`);
		await page.context().close();
	},

	async "give an API a route, and see why it refused a token"() {
		const api = await create(cluster, "clients", { client_id: "trades", name: "Trades", protocol: "api", audiences: ["https://trades.example"] });
		await fetch(`${cluster.url}/oauth2/introspect`, {
			method: "POST",
			headers: { Authorization: `Basic ${btoa(`trades:${api.client_secret}`)}`, "X-Request-ID": "trade-17" },
			body: new URLSearchParams({ token: "nonsense" }),
		});
		const page = await open({ path: "/clients?open=trades&tab=access" });
		await page.getByLabel("Routes", { exact: true }).fill("GET /trades=read:orders");
		await save(card(page, "Behind a gateway"));
		expect("its routes", (await read("/api/v1/admin/clients/trades")).routes.join(), "GET /trades=read:orders");
		await examine(page, "access to an API");
		await openTab(page, "Activity");
		await card(page, "Latest refusals").getByText("request trade-17").waitFor();
		await examine(page, "refusals of an API");
		await page.context().close();
	},

	async "find what somebody did by their email address"() {
		const page = await open({ path: "/audit" });
		await page.getByLabel("Person, client, IP address or request").fill("hugo@example.com");
		await page.getByText("hugo could not sign in").first().waitFor();
		await page.getByText("created the account hugo").waitFor();
		await page.getByText("created the account ada").waitFor({ state: "detached" });
		await page.context().close();
	},

	async "see in the audit log that a sign-in waits for a second factor"() {
		await create(cluster, "roles", { name: "treasurer", second_factor: true });
		await create(cluster, "users", { username: "wanda", email: "wanda@example.com", password, roles: ["user", "treasurer"] });
		const own = await browser.newPage();
		await own.goto(`${cluster.url}/login`);
		await signIn(own, "wanda", password);
		await own.close();
		await logIn(cluster, "wanda", password); // a program has no page on which it could go on

		const page = await open({ path: "/audit?search=wanda" });
		const waiting = page.getByRole("row").filter({ hasText: "wanda was asked to set up a second factor to finish signing in" });
		await waiting.getByText("Second factor requested", { exact: true }).waitFor();
		await page.getByRole("row").filter({ hasText: "wanda could not sign in" }).getByText("Refused", { exact: true }).first().waitFor();
		await waiting.getByRole("link").first().click();
		await page.getByRole("dialog").getByText("Second factor requested", { exact: true }).waitFor();
		await page.context().close();
	},

	async "search for a user, show everybody, and search for the same user at once"() {
		const page = await open({ path: "/users" });
		const search = page.getByRole("searchbox");
		for (const name of ["clara nobody", "clara"]) {
			await search.fill("");
			await search.pressSequentially(name);
			await page.getByRole("link", { name: name === "clara" ? /Clara Nowak/ : "Show all" }).waitFor();
		}
		await search.fill("clara nobody");
		await page.getByRole("link", { name: "Show all" }).click();
		await search.fill("clara nobody"); // before the list of everybody has come
		await page.getByRole("link", { name: "Show all" }).waitFor();
		expect("the search", new URL(page.url()).searchParams.get("search"), "clara nobody");
		await page.context().close();
	},

	async "change a user whom somebody else changes at the same time, and neither undoes the other"() {
		const [first, second] = [await open({ path: "/users?search=clara" }), await open({ path: "/users?search=clara" })];
		for (const page of [first, second]) {
			await page.getByRole("link", { name: /Clara Nowak/ }).click();
			await openTab(page, "Profile");
			await page.getByLabel("Last name").waitFor();
		}
		first.quiet = second.quiet = true; // the refusals are on the browser's console
		const again = async (theirs) => {
			await second.getByRole("button", { name: "Save" }).click();
			await second.getByText("While you were editing, somebody else changed these fields").waitFor();
			await second.getByText(theirs).waitFor();
			await save(second);
		};
		await second.getByLabel("Last name").fill("Nowak-Berg");
		await first.getByLabel("Phone", { exact: true }).fill("+4930123456");
		await save(first);
		await again("Phone: +4930123456");
		await openTab(second, "Access");
		await second.getByRole("checkbox", { name: "accountant" }).uncheck();
		await openTab(first, "Access");
		await first.getByRole("checkbox", { name: "shop-agent" }).check();
		await save(first);
		await warnedOfLoss(second, "They would lose a role");
		await second.getByRole("button", { name: "Save" }).click();
		await second.getByText(/^Roles \(you also edited this field\): .*shop-agent/).waitFor();
		await warnedOfLoss(second, "They would lose a role"); // with the other role, this is another change
		await save(second);
		const { users } = await read("/api/v1/admin/users?search=clara");
		expect("both changes", `${users[0].last_name} ${users[0].phone} ${users[0].roles.toSorted()}`, "Nowak-Berg +4930123456 shop-agent,user");
		await first.context().close();
		await second.context().close();
	},

	async "send events to a server, see that it fails, and send them again"() {
		let status = 500;
		const got = [];
		const receiver = createServer((request, answer) => {
			request.on("data", (part) => got.push(String(part)));
			request.on("end", () => answer.writeHead(status).end());
		});
		await new Promise((ready) => receiver.listen(0, "localhost", ready));
		receiver.unref(); // it must not keep the check running if something fails below
		const page = await open({ path: "/webhooks" });
		await page.getByRole("button", { name: "New webhook" }).first().click();
		await page.getByLabel("Address").fill(`http://localhost:${receiver.address().port}/events`);
		await page.getByLabel("Name", { exact: true }).fill("Monitoring");
		await page.getByRole("button", { name: "Create webhook" }).click();
		await page.getByLabel("Secret", { exact: true }).waitFor();
		await page.getByRole("button", { name: "Open Monitoring" }).click();
		await page.getByRole("button", { name: "Send a test" }).click();
		await page.getByText("did not accept the test event").waitFor();
		await page.getByRole("dialog").getByText("has responded with status 500").waitFor();
		status = 204;
		await page.getByRole("button", { name: "Send a test" }).click();
		await page.getByText("accepted the test event").waitFor();
		got.length = 0;
		await page.getByText("Send events again").click();
		await page.getByRole("button", { name: "Send again" }).click();
		await page.getByText("Keystone is now sending the events").waitFor();
		for (let tries = 0; !got.join("").includes("user.created") && tries < 100; tries++) {
			await page.waitForTimeout(100);
		}
		expect("old events arrived", got.join("").includes("user.created"), true);
		await page.getByRole("button", { name: "Pause" }).click();
		await page.getByRole("button", { name: "Resume", exact: true }).waitFor();
		await page.context().close();
		receiver.close();
	},

	async "create an Android app, and let it use passkeys"() {
		const page = await open({ path: "/clients" });
		await page.getByRole("button", { name: "New application" }).click();
		await page.getByRole("button", { name: /^Web or mobile app/ }).click();
		await page.getByRole("button", { name: /^Android app/ }).click();
		await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("Field app");
		await page.getByLabel("Redirect URIs").fill("com.example.field:/callback");
		await page.getByLabel("Everybody with an account").check();
		await page.getByRole("button", { name: "Create application" }).click();
		await page.getByText(`Keystone(this, "${cluster.url}", "field-app", "com.example.field:/callback")`).waitFor();
		await examine(page, "code for Android");
		await page.getByRole("button", { name: "Done" }).click();
		await page.getByRole("link", { name: "Field app" }).click();
		await page.getByText("Code for iOS").click();
		await page.getByText('clientID: "field-app"').waitFor();
		await openTab(page, "Settings");
		const passkeys = await openFold(page, "App passkeys");
		await page.getByRole("textbox", { name: "Android apps" }).fill(`com.example.field SHA256: ${"ab".repeat(32)}`);
		await page.getByRole("textbox", { name: "Apple apps" }).fill("ABCDE12345.com.example.field");
		await save(passkeys);
		await examine(page, "apps that use passkeys");
		const file = async (name) => (await fetch(`${cluster.url}/.well-known/${name}`, { headers: { "Keystone-Consistency": "strict" } })).json();
		expect("its fingerprint", (await file("assetlinks.json"))[0]?.target.sha256_cert_fingerprints.join(), `${"AB:".repeat(31)}AB`);
		expect("its Apple app", (await file("apple-app-site-association")).webcredentials.apps.join(), "ABCDE12345.com.example.field");
		await page.context().close();
	},

	async "connect an application that uses SAML by its metadata"() {
		const metadata = `<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="https://wiki.example.com/saml"><SPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol"><AssertionConsumerService index="0" Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST" Location="https://wiki.example.com/saml/acs"/></SPSSODescriptor></EntityDescriptor>`;
		const page = await open({ path: "/clients" });
		await page.getByRole("button", { name: "New application" }).click();
		await page.getByRole("button", { name: /^Web or mobile app/ }).click();
		await page.getByRole("button", { name: /^SAML application/ }).click();
		await page.getByLabel("Metadata of the application").selectOption("Upload a file");
		await page.getByLabel("File", { exact: true }).setInputFiles({ name: "wiki.xml", mimeType: "text/xml", buffer: Buffer.from(metadata) });
		await page.getByLabel("Everybody with an account").check();
		await page.getByRole("button", { name: "Create application" }).click();
		await page.getByText(`${cluster.url}/saml/sso`).waitFor();
		await page.getByText("BEGIN CERTIFICATE").waitFor();
		await page.getByRole("button", { name: "Done" }).click();
		await page.getByRole("link", { name: /wiki\.example\.com/ }).click();
		await page.getByText("https://wiki.example.com/saml/acs").waitFor();
		await page.getByLabel("Name ID").selectOption("email");
		await page.getByRole("button", { name: "Add an attribute" }).click();
		await page.getByPlaceholder("Attribute").last().fill("memberOf");
		await page.getByPlaceholder("Claim").last().fill("groups");
		await examine(page, "saml");
		await save(page);
		const { saml, redirect_uris } = await read(`/api/v1/admin/clients/${encodeURIComponent("https://wiki.example.com/saml")}`);
		expect("its mapping", `${saml.name_id} ${saml.attributes.memberOf} ${saml.attributes.given_name} ${redirect_uris}`, "email groups given_name https://wiki.example.com/saml/acs");
		await page.context().close();
	},

	async "add an identity provider, which stays off if its test fails"() {
		const page = await open({ path: "/providers" });
		await page.getByRole("button", { name: "New provider" }).first().click();
		await page.getByLabel("Provider", { exact: true }).selectOption("GitLab");
		await page.getByLabel("Issuer").fill(`${cluster.url}/misspelled`);
		await page.getByLabel("Client ID").fill("keystone");
		await page.getByLabel("Client secret").fill("a secret of GitLab");
		await page.getByRole("button", { name: "Add provider" }).click();
		await page.getByText("the provider's test failed").waitFor();
		await page.getByRole("button", { name: "Add it turned off" }).click();
		await page.getByText("/login/with/gitlab/callback").waitFor();
		const signIn = async () => (await fetch(`${cluster.url}/login`)).text();
		expect("the button is there at once", (await signIn()).includes("Continue with GitLab"), false);
		await page.getByRole("button", { name: "Turn on" }).click();
		await page.getByRole("button", { name: "Turn on anyway" }).click();
		await page.getByRole("button", { name: "Turn off" }).waitFor();
		expect("the button is there", (await signIn()).includes("Continue with GitLab"), true);
		await page.getByRole("button", { name: "Turn off" }).click();
		await page.getByRole("button", { name: "Turn on" }).waitFor();
		expect("the button is still there", (await signIn()).includes("Continue with GitLab"), false);
		await page.context().close();
	},

	async "add a SAML identity provider, which two administrators change at the same time"() {
		const first = await open({ path: "/providers?new=1" });
		await first.getByLabel("Provider", { exact: true }).selectOption("SAML 2.0");
		await first.getByLabel("Name", { exact: true }).fill("acme");
		await first.getByLabel("Button text").fill("Acme");
		await first.getByLabel("Metadata").fill(await (await fetch(`${cluster.url}/saml/metadata`)).text()); // its own: any provider's will do
		await first.getByRole("button", { name: "Add provider" }).click();
		await first.getByText(`${cluster.url}/login/with/acme/metadata`).waitFor();
		const second = await open({ path: "/providers" });
		await second.getByRole("link", { name: "Acme" }).click();
		await second.getByLabel("Button text").fill("Acme Inc");
		await first.getByRole("checkbox", { name: "Accept the provider's second factor instead of Keystone's" }).check();
		await first.getByRole("button", { name: "Save" }).click();
		await first.getByRole("dialog").waitFor({ state: "detached" });
		second.quiet = true; // the refusal is on the browser's console
		await second.getByRole("button", { name: "Save" }).click();
		await second.getByText("Accept the provider's second factor instead of Keystone's: yes").waitFor();
		await second.getByRole("button", { name: "Save" }).click();
		await second.getByRole("dialog").waitFor({ state: "detached" });
		const { title, trust_mfa } = await read("/api/v1/admin/providers/acme");
		expect("both changes", `${title} ${trust_mfa}`, "Acme Inc true");
		await first.context().close();
		await second.context().close();
	},

	async "see which services use Shared Signals"() {
		const post = async (path, authorization, body) => {
			const headers = { Authorization: authorization, "Content-Type": typeof body === "string" ? "application/json" : "application/x-www-form-urlencoded" };
			return (await fetch(cluster.url + path, { method: "POST", headers, body })).json();
		};
		const monitoring = JSON.stringify({ client_id: "siem", name: "Security monitoring", scopes: ["read:events"], grant_types: ["client_credentials"] });
		const { client_secret } = await post("/api/v1/admin/clients", `Bearer ${cluster.admin.token}`, monitoring);
		const { access_token } = await post("/oauth2/token", `Basic ${btoa(`siem:${client_secret}`)}`, new URLSearchParams({ grant_type: "client_credentials" }));
		await post("/ssf/streams", `Bearer ${access_token}`, "{}");
		const page = await open({ path: "/webhooks" });
		await page.getByText("polls for events").waitFor();
		await page.getByRole("link", { name: "Security monitoring" }).click();
		await page.getByRole("heading", { level: 1, name: "Security monitoring" }).waitFor();
		await page.context().close();
	},

	async "end two sessions of Bruno, but not the third"() {
		const tokens = [];
		for (let i = 0; i < 3; i++) {
			tokens.push(await logIn(cluster, "bruno", password));
		}
		const page = await open({ path: "/sessions?search=bruno" });
		const boxes = page.getByRole("checkbox", { name: /^Bruno Keller|^bruno/ });
		await boxes.nth(2).waitFor();
		await boxes.nth(0).check();
		await boxes.nth(1).check();
		await page.getByRole("button", { name: "End 2 sessions" }).click();
		await page.getByRole("group", { name: "End 2 sessions" }).getByRole("button", { name: "End 2 sessions" }).click();
		await page.getByText("All nodes of this cluster have confirmed the change").waitFor();
		const answers = await Promise.all(tokens.map((token) => fetch(`${cluster.url}/api/v1/users/me`, { headers: { Authorization: `Bearer ${token}` } })));
		expect("his tokens, the oldest first", answers.map((answer) => answer.status).join(" "), "200 401 401");
		await page.context().close();
	},

	async "take a backup, which its passphrase opens"() {
		const page = await open({ path: "/backups" });
		const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Download a backup" }).click()]);
		const passphrase = await page.getByLabel("Passphrase", { exact: true }).textContent();
		const verify = spawnSync(keystone, ["backup", "verify", await download.path(), "--passphrase-file", "-", "--json"], { input: passphrase, encoding: "utf8" });
		expect(`the users in it ${verify.stderr}`, JSON.parse(verify.stdout || "{}").rows?.users, (await read("/api/v1/admin/users")).total);
		await page.context().close();
	},

	...pageTasks({ open, read, create: (what, body) => create(cluster, what, body) }),
	...clientTasks({ cluster, open, read, create: (what, body) => create(cluster, what, body) }),
	...navigationTasks({ cluster, open, create: (what, body) => create(cluster, what, body) }),
	...formTasks({ cluster, open, read, create: (what, body) => create(cluster, what, body) }),
	...editTasks({ cluster, open, read, create: (what, body) => create(cluster, what, body) }),
	...organizationTasks({ cluster, open, read, create: (what, body) => create(cluster, what, body) }),
	...listTasks({ open, read, create: (what, body) => create(cluster, what, body) }),

	async "withdraw the key that signs, and its tokens are refused"() {
		const token = await logIn(cluster, "ada", password);
		const kid = JSON.parse(atob(token.split(".")[0])).kid;
		const page = await open({ path: "/keys" });
		page.quiet = true; // the console's own token is refused too, and it gets another one
		await page.getByRole("button", { name: new RegExp(`^Withdraw .*${kid.slice(0, 8)}`) }).click();
		await page.getByText("All tokens that it signed are rejected immediately, and another key").waitFor();
		await page.getByRole("group").getByRole("button", { name: /^Withdraw/ }).click();
		await page.getByText("All nodes of this cluster have confirmed the change").waitFor();
		const answer = await fetch(`${cluster.url}/api/v1/users/me`, { headers: { Authorization: `Bearer ${token}` } });
		expect("her token", answer.status, 401);
		cluster.admin.token = await logIn(cluster, cluster.admin.username, cluster.admin.password);
		await page.context().close();
	},

	async "hear from the chart how many people signed in, and how many could not"() {
		const page = await open({ path: "/analytics?span=month" });
		const chart = page.getByRole("slider", { name: "Sign-ins over time" });
		await chart.waitFor();
		const ask = async (path) => (await fetch(`${cluster.url}/api/v1/admin/${path}`, { headers: { Authorization: `Bearer ${cluster.admin.token}` } })).json();
		// Hugo's wrong password is one failure. A sign-in that a busy node put off is another, and is counted a few seconds later.
		const failures = async () => (await ask("audit?type=login.failed&per_page=100")).events;
		const count = (events) => events.reduce((sum, event) => sum + (event.count ?? 1), 0);
		const before = await failures();
		const [answer] = await Promise.all([page.waitForResponse(/admin\/analytics/), page.getByRole("link", { name: "1 year" }).click()]);
		const { points } = await answer.json();
		const failed = points.reduce((sum, point) => sum + point.failed_logins, 0);
		const after = await failures();
		expect("wrong passwords", count(after.filter((event) => event.reason === "invalid_grant" && event.target_name === "hugo")), 1);
		expect(`${failed} failures, and ${count(before)} to ${count(after)} in the audit log`, count(before) <= failed && failed <= count(after), true);

		const says = (text) => chart.and(page.locator(`[aria-valuemax="${points.length - 1}"][aria-valuetext$="${text}"]`)).waitFor();
		await chart.focus();
		await page.keyboard.press("Home");
		await says(": 0 signed in, 0 failed");
		await page.keyboard.press("End");
		await says(`: ${points.at(-1).logins} signed in, ${points.at(-1).failed_logins} failed`);
		await page.context().close();
	},

	async "be signed out elsewhere, and get back after signing in"() {
		const page = await open({ path: "/roles" });
		page.quiet = true;
		// Any request that is under way can notice the sign-out. The console learns of it only after the click, or it would leave from Roles.
		let release;
		const clicked = new Promise((resolve) => (release = resolve));
		await page.route("**/session/token", (route) => clicked.then(() => route.continue()), { times: 1 });
		const ended = await fetch(`${cluster.url}/api/v1/sessions`, { method: "DELETE", headers: { Authorization: `Bearer ${cluster.admin.token}` } });
		expect("the sessions", ended.status, 200);
		await page.getByRole("link", { name: "People", exact: true }).click();
		release();
		await page.getByLabel("Password", { exact: true }).waitFor();
		await page.waitForLoadState();
		await signIn(page, cluster.admin.username, cluster.admin.password);
		await page.getByRole("heading", { name: /^People/ }).waitFor();
		await page.context().close();
		cluster.admin.token = await logIn(cluster, cluster.admin.username, cluster.admin.password);
	},

	async "see that the majority is gone, and go on when it is back"() {
		const page = await open();
		await page.getByText("All 3 nodes are running").waitFor();
		await page.getByText("Sign-ins in 24 hours").waitFor();
		page.quiet = true;
		for (const { pid } of cluster.nodes.slice(1)) {
			process.kill(pid, "SIGKILL");
		}
		await page.getByText("Keystone can't save changes, because a majority of the nodes can't be reached").waitFor();
		expect("what was known before is kept", await page.getByText("Sign-ins in 24 hours").isVisible(), true);
		cluster.revive();
		await page.getByText("All 3 nodes are running").waitFor();
		await page.getByText("What you see may be out of date").waitFor({ state: "detached" });
		await page.context().close();
	},
};

// read asks the API as an administrator.
async function read(path) {
	const token = await logIn(cluster, cluster.admin.username, cluster.admin.password);
	return (await fetch(cluster.url + path, { headers: { Authorization: `Bearer ${token}` } })).json();
}

try {
	if (option === "--pictures") {
		await pictures(browser, cluster, keystone, folder);
	} else if (users > 0) {
		for (const what of await speed(await open(), cluster, users)) {
			report(what, "slower than 200 ms");
		}
	} else {
		await look();
		for (const [name, task] of Object.entries(tasks).filter(([name]) => wanted(name))) {
			// On a slow machine, the whole check takes longer than a token lasts.
			cluster.admin.token = await logIn(cluster, cluster.admin.username, cluster.admin.password);
			await task().then(
				() => console.log(`ok: ${name}`),
				async (error) => {
					report(name, error.message);
					for (const context of browser.contexts()) {
						await photograph(context.pages()[0], `failed ${name}`);
						await context.close();
					}
				},
			);
		}
	}
} finally {
	await browser.close();
	await cluster.stop();
}
conclude();
