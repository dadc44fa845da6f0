// The first half hour with `keystone dev`, and then a list of more people than one request can change.
// Usage: node trial.js KEYSTONE

import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { createIntrospector } from "../../../sdk/js/dist/index.js";
import { card, conclude, confirm, examine, expect, launch, openConsole, phone, photograph, report, signIn, warnedOfLoss, wide } from "./browser.js";
import { create, logIn, password, startEmpty } from "./cluster.js";
import { openDevice } from "./device.js";
import { authorize, expectRefusal, openAuthorize, tryRoute } from "./swagger.js";

const program = resolve(process.argv[2]);
const browser = await launch();
let cluster;
let page;
let myAPI; // a service that checks tokens

const keystone = (line, input) => execFileSync(program, line.split(" "), { input, encoding: "utf8", cwd: cluster.folder, stdio: "pipe", maxBuffer: 1 << 26 });
const countPeople = (filter) => JSON.parse(keystone(`user list --json ${filter}`)).total;
const visit = (path) => page.goto(`${cluster.url}/console${path}`);

async function look(name) {
	for (const viewport of [phone, wide]) {
		await page.setViewportSize(viewport);
		await examine(page, name);
	}
}

async function startAddingRole() {
	await page.getByLabel("Select all").check();
	await confirm(page, "Add a role", (question) => question.getByRole("radio", { name: "deckhand" }).check());
	await page.getByText(/^Role added: [1-9]\d* of 1,100$/).waitFor();
}

// expectInSight fails unless all of the element can be seen without scrolling.
async function expectInSight(what, locator) {
	const measure = (element) => new Promise((answer) => {
		new IntersectionObserver(([entry]) => answer(entry.intersectionRatio)).observe(element);
	});
	expect(`${what} is in sight`, (await locator.evaluate(measure)) > 0.99, true);
}

async function findInTerminal(pattern, from = 0) {
	for (const end = Date.now() + 30_000; Date.now() < end; await pause(100)) {
		const found = cluster.terminal().slice(from).match(pattern);
		if (found) {
			return found[0];
		}
	}
	throw new Error(`keystone dev has not printed ${pattern}`);
}

const steps = {
	async "the first screen has first steps, and no alarm"() {
		cluster = await startEmpty(program);
		cluster.admin.token = await logIn(cluster, cluster.admin.username, cluster.admin.password);
		page = await openConsole(browser, cluster);
		await card(page, "First steps").getByText("To do").nth(3).waitFor();
		await look("trial");
		expect("alarms", await page.locator(".bad:visible, .warn:visible").allTextContents().then(String), "");
		const demo = await page.context().newPage();
		await demo.goto(cluster.demo);
		await demo.getByRole("link", { name: /^Sign in/ }).first().click();
		await demo.getByText("admin@example.org").first().waitFor();
		await demo.close();
	},

	async "finish a sign-in at the demo after its cookie has expired"() {
		const demo = await browser.newPage();
		await demo.goto(cluster.demo);
		await demo.click("#login");
		await demo.locator("#login-submit").waitFor();
		await demo.context().clearCookies({ name: /^login-/ });
		await signIn(demo, cluster.admin.username, cluster.admin.password);
		await demo.getByRole("heading", { name: "You are signed in" }).waitFor();

		await demo.goto(`${cluster.demo}/callback?code=unused&state=again-without-cookies`);
		await demo.locator("#problem", { hasText: "no cookie" }).waitFor();
		await demo.close();
	},

	async "turn on LDAP and RADIUS"() {
		await visit("/listeners");
		for (const [name, protocol] of [["LDAP", "LDAPS"], ["RADIUS", "RADIUS"]]) {
			await confirm(page, `Turn on ${name}`);
			const addresses = await page.locator("figure").filter({ hasText: `${protocol} on each node` }).locator("pre").textContent();
			expect(`the loopback ports of ${protocol}`, new Set(addresses.match(/^(127\.0\.0\.1|localhost):2\d{4}$/gm)).size, 3);
		}
		expect("errors", await page.getByRole("alert").count(), 0);
	},

	async "connect an application to a registered API"() {
		keystone("client create orders --kind api --audience https://orders.example");
		await visit("/clients?new=1&kind=web");
		await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("Shop");
		await page.getByLabel("Redirect URIs").fill("https://shop.example/callback");
		await page.getByRole("button", { name: "https://orders.example" }).click();
		await page.getByLabel("Everybody with an account").check();
		await look("registered APIs");
		await page.getByRole("button", { name: "Create application" }).click();
		await page.getByText("The application was created").waitFor();
		expect("its audiences", JSON.parse(keystone("client show shop --json")).audiences.join(), "https://orders.example");
	},

	async "register, and follow the link of the email in the terminal"() {
		const body = JSON.stringify({ username: "mira", email: "mira@example.org", password });
		const headers = { "Content-Type": "application/json" };
		await fetch(`${cluster.nodes[2].http}/api/v1/users/register`, { method: "POST", headers, body });

		const mira = await browser.newPage();
		await mira.goto(cluster.url + (await findInTerminal(/\/verify-email\?token=\S+/)));
		await mira.fill("#current_password", password);
		await Promise.all([mira.waitForEvent("load"), mira.getByRole("button", { name: /^Confirm/ }).click()]);
		await mira.close();
		expect("the address is confirmed", JSON.parse(keystone("user show mira --json")).is_verified, true);
	},

	async "cancel a mistyped address, and hear of a used recovery code"() {
		const account = { ...(await create(cluster, "users", { username: "otto", email: "otto@example.org", is_verified: true, password })), password };
		const { page: otto, signsIn, submit, setUpApp } = await openDevice(browser, cluster.url, { viewport: phone });
		expect("otto is signed in", await signsIn(account), true);
		await otto.goto(`${cluster.url}/account/profile`);
		await otto.fill("#email", "otto@exmaple.example");
		await otto.fill("#current_password", password);
		const printed = cluster.terminal().length;
		await submit("#profile-submit");
		const link = await findInTerminal(/\/verify-email\?token=\S+/, printed);
		await examine(otto, "pending address");
		await submit("#new-address-cancel");
		await otto.locator("#changed", { hasText: "was canceled" }).waitFor();
		expect("notices of the address", await otto.locator("#new-address").count(), 0);
		await otto.goto(cluster.url + link);
		await otto.getByRole("heading", { name: "This link no longer works" }).waitFor();

		await otto.goto(`${cluster.url}/account/authenticator-app`);
		await setUpApp(account);
		const code = await otto.locator("#recovery-codes code").first().textContent();
		await otto.context().clearCookies();
		await otto.goto(`${cluster.url}/login`);
		await signIn(otto, "otto", password);
		await submit("#factor-recovery");
		await otto.fill("#code", code);
		await submit("#factor-submit");
		await findInTerminal(/A recovery code was used/);
		await otto.close();
	},

	async "authorize at /docs as a user, with a token, and as a service"() {
		myAPI = JSON.parse(keystone("client create my-api --kind service --cache-lease --json"));
		const service = { "client_id:": myAPI.client_id, "client_secret:": myAPI.client_secret };
		const token = await logIn(cluster, "mira", password);

		for (const viewport of [wide, phone]) {
			const asUser = await openAuthorize(browser, `${cluster.url}/docs`, viewport);
			await expectRefusal(asUser, "password", { "username:": "mira", "password:": "mistyped" });
			await authorize(asUser, "password", { "password:": password });
			expect("the user", (await tryRoute(asUser, "get", "/api/v1/users/me")).username, "mira");
			await asUser.close();

			const withToken = await openAuthorize(browser, `${cluster.url}/docs`, viewport);
			await authorize(withToken, "bearer", { "auth-bearer-value": token });
			expect("the token's user", (await tryRoute(withToken, "get", "/api/v1/users/me")).username, "mira");
			await withToken.close();

			const asService = await openAuthorize(browser, `${cluster.url}/docs?routes=all`, viewport);
			await authorize(asService, "clientCredentials", service);
			expect("active", (await tryRoute(asService, "post", "/oauth2/introspect", { token })).active, true);
			await asService.close();
		}
	},

	async "the code for a service without an audience accepts a user's token"() {
		keystone("settings set JWT_ISSUER=auth-service");
		cluster.admin.token = await logIn(cluster, cluster.admin.username, cluster.admin.password);
		await visit("/clients?open=my-api");
		await page.getByText("also accepts tokens that were issued for other applications").waitFor();
		await look("service without an audience");

		const [, audience] = (await page.getByText("createIntrospector").textContent()).match(/audience: "(.*)"/);
		const tokens = createIntrospector({ urls: [cluster.url], clientId: "my-api", clientSecret: myAPI.client_secret, audience });
		const caller = await tokens.verify(await logIn(cluster, "mira", password));
		expect("the caller", caller.username, "mira");
	},

	async "find the roles from the setting for second factors, and see the whole confirmation"() {
		for (const viewport of [phone, wide]) {
			await page.setViewportSize(viewport);
			await visit("/settings?open=KEYSTONE_SECOND_FACTOR");
			await page.getByRole("link", { name: "open their role" }).click();
			await page.getByRole("link", { name: /^admin\b/ }).click();
			await page.getByLabel("People with this role need a second factor").check();
			await warnedOfLoss(page, "would have to set up a second factor");
			await examine(page, "confirmation of a role");
			await expectInSight("the question", page.getByRole("alert"));
			await expectInSight("its button", page.getByRole("button", { name: "Save" }));
		}
	},

	async "a refused redirect URI names the checkbox that allows it"() {
		await visit("/clients?new=1&kind=web");
		await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("Wiki");
		await page.getByLabel("Everybody with an account").check();

		page.quiet = true;
		for (const [uri, advice] of [["https://wiki.example/*", /select “Allow a wildcard/], ["http://wiki.example/", /select “Allow http:.*”\.$/]]) {
			await page.getByLabel("Redirect URIs").fill(uri);
			await page.getByRole("button", { name: "Create application" }).click();
			await expectInSight("the advice", page.getByText(advice));
		}
		await photograph(page, "refused redirect");
		page.quiet = false;
	},

	async "the focus goes to the result of a form, and then back"() {
		await visit("/users");
		await page.getByText("New person").click();
		await page.getByLabel("Username").fill("noor");
		await page.getByRole("button", { name: "Create person" }).press("Enter");
		await page.getByRole("dialog", { name: "Person created" }).locator(":focus").waitFor();
		await page.getByRole("button", { name: "Done" }).press("Enter");
		await page.locator(":focus", { hasText: "New person" }).waitFor();
	},

	async "find and export people"() {
		const crew = Array.from({ length: 1098 }, (_, i) => `crew${i},Sam,Sailor`);
		keystone("import --from - --name crew", ["username,first_name,last_name", ...crew, "crew-j,José,García", "crew-f,=1+1,a;@b"].join("\n"));
		await visit("/users?search=garcia jose");
		await page.getByRole("link", { name: /José García/ }).waitFor();
		await visit("/users?search=crew");
		await look("many people");
		const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Export as CSV" }).click()]);
		const exported = (await readFile(await download.path(), "utf8")).replace(/["\r]/g, "");
		expect("the exported people", exported.match(/^crew/gm).length, 1100);
		expect("formulas stay text", exported.includes(",'=1+1,a;'@b,"), true);
		expect("the command exports the same", keystone("user list --search crew --csv") === exported, true);
	},

	async "add them all to a group"() {
		await create(cluster, "groups", { name: "Crew" });
		await create(cluster, "roles", { name: "deckhand" });
		await visit("/users?search=crew");
		await page.getByLabel("Select all").check();
		await confirm(page, "Add to a group", (question) => question.getByRole("radio", { name: "Crew" }).check());
		await page.getByText("1,100 people added").waitFor();
		expect("the members", countPeople("--group Crew"), 1100);
	},

	async "stop adding a role, and reload in the middle of it"() {
		await startAddingRole();
		await photograph(page, "progress");
		await page.getByRole("button", { name: "Stop", exact: true }).click();
		const stopped = await page.getByText(/^Stopped after/).textContent();
		expect("people with the role", countPeople("--role deckhand"), Number(stopped.match(/\d+/)));
		await startAddingRole();
		page.once("dialog", (question) => question.accept());
		await page.reload();
		await page.getByText(/reloaded before an action had finished\. Role added: \d+ of 1,100/).waitFor();
		await look("interrupted");
	},

	async "see the result of an action after leaving its screen"() {
		await startAddingRole();
		await page.getByRole("navigation", { name: "Screens" }).getByRole("link", { name: "Applications", exact: true }).click();
		await page.getByRole("button", { name: "Stop", exact: true }).click();
		const result = card(page, "Result of an earlier action");
		await result.getByText(/^Stopped after/).waitFor();
		await look("result elsewhere");
		await result.getByRole("button", { name: "Dismiss" }).click();
		await result.waitFor({ state: "detached" });
	},

	async "the first steps have ticked themselves off"() {
		await visit("");
		await card(page, "First steps").getByText("Done").nth(3).waitFor();
	},

	async "the findings follow a node that dies and returns"() {
		const finding = page.getByText("Nodes that do not answer: 1.");
		page.quiet = true;
		process.kill(cluster.nodes[2].pid, "SIGKILL");
		await page.getByText("If one more node fails, the cluster stops").waitFor();
		await finding.waitFor();

		const banner = page.getByLabel("Serious findings");
		const alert = banner.getByText(/The node ".*" does not answer/);
		await banner.getByText("Keystone needs attention").click({ timeout: 90_000 });
		await alert.waitFor({ timeout: 90_000 });

		cluster.revive();
		await page.getByText("All 3 nodes are running").waitFor();
		expect("alerts about the node that has returned", await alert.count(), 0);
		await finding.waitFor({ state: "detached" });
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
	await photograph(page, "failed");
} finally {
	await browser.close();
	await cluster?.stop();
}
conclude();
