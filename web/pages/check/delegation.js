// An office shares the work, in Chromium: a help desk resets passwords, a team lead admits people, and an auditor only reads.
// It has the default limits and no mail server.
// Usage: node delegation.js KEYSTONE

import { createHash, randomBytes } from "node:crypto";
import { createServer } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { conclude, confirm, examine, expect, helpSignIn, launch, openConsole, openTab, phone, photograph, report, save, settled, signIn, stopAccess, wide } from "./browser.js";
import { create, logIn, password } from "./cluster.js";
import { asClient, serve } from "./serve.js";

// The colleagues are in three teams. The help desk is in none of them.
const teams = ["Sales", "Workshop", "Office"];
const colleagues = Array.from({ length: 27 }, (_, i) => `colleague${i + 1}`);
const guarded = { grace: { groups: ["Finance"] }, felix: { groups: ["Finance leads"] }, astrid: { roles: ["user", "audit-reader"] } };

const browser = await launch();
const cluster = await serve(process.argv[2], { names: ["a"] }).catch(async (error) => {
	await browser.close();
	throw error;
});
const application = createServer((_, answer) => answer.end("Wiki")).listen(cluster.sparePort, "127.0.0.1");
const wiki = { client_id: "wiki", redirect_uri: `http://127.0.0.1:${cluster.sparePort}/callback` };
const verifier = randomBytes(32).toString("base64url");

const ids = {};
let lead; // the page of the team lead
let colleague; // and that of somebody whom the help desk has helped

async function look(page, name) {
	for (const viewport of [phone, wide]) {
		await page.setViewportSize(viewport);
		await examine(page, name);
	}
}

function ask(token, method, path, body) {
	return fetch(`${cluster.url}/api/v1/admin/${path}`, { method, headers: { Authorization: `Bearer ${token}`, "Content-Type": "application/json" }, body: body && JSON.stringify(body) });
}

const read = async (path) => (await ask(cluster.admin.token, "GET", path)).json();
const consoleOf = (username, path) => openConsole(browser, { ...cluster, admin: { username, password } }, { path });

function openWiki(page) {
	const challenge = createHash("sha256").update(verifier).digest("base64url");
	const query = { client_id: wiki.client_id, redirect_uri: wiki.redirect_uri, response_type: "code", scope: "openid", state: "1", code_challenge: challenge, code_challenge_method: "S256" };
	return page.goto(`${cluster.url}/oauth2/authorize?${new URLSearchParams(query)}`);
}

// wikiToken returns the access token that the wiki gets for somebody who is signed in and admitted.
async function wikiToken(page) {
	await openWiki(page);
	const code = new URL(page.url()).searchParams.get("code");
	const answer = await asClient(`${cluster.url}/oauth2/token`, wiki, { grant_type: "authorization_code", code, redirect_uri: wiki.redirect_uri, code_verifier: verifier });
	expect("the status of the wiki's token request", answer.status, 200);
	return (await answer.json()).access_token;
}

const introspect = async (token) => (await asClient(`${cluster.url}/oauth2/introspect`, wiki, { token })).json();

// typeCode opens an invitation or a reset as somebody does who has it on paper.
async function typeCode(code, seen) {
	const page = await browser.newPage({ viewport: wide });
	await page.goto(`${cluster.url}/join`);
	await seen?.(page);
	await page.fill("#code", code.toLowerCase().replaceAll("-", " "));
	await page.click("#code-submit");
	return page;
}

async function createAccount(page, name, username) {
	await page.fill("#display_name", name);
	await page.fill("#username", username);
	await page.fill("#password", password);
	await page.click("#join-submit");
	await page.locator("#welcome").waitFor();
}

const steps = {
	async "set up the office"() {
		for (const name of [...teams, "Team leads", "Finance leads", "Wiki users"]) {
			ids[name] = (await create(cluster, "groups", { name })).id;
		}
		await create(cluster, "groups", { name: "Finance", protected: true, managed_by: ["Finance leads"] });
		for (const end = Date.now() + 60_000; !(await read("roles/audit-reader")).id && Date.now() < end; ) {
			await pause(500); // the leader creates the built-in roles in the background
		}
		const people = {
			...Object.fromEntries(colleagues.map((name, i) => [name, { groups: [teams[i % teams.length]] }])),
			...guarded,
			hana: { roles: ["user", "support"] },
			tariq: { groups: ["Team leads"], first_name: "Tariq", last_name: "Aziz" },
		};
		for (const [username, user] of Object.entries(people)) {
			const signsIn = ["hana", "tariq", "astrid", "colleague1"].includes(username);
			ids[username] = (await create(cluster, "users", { username, ...user, ...(signsIn ? { password } : { without_password: true }) })).id;
		}
		const made = await create(cluster, "clients", { client_id: "wiki", name: "Wiki", redirect_uris: [wiki.redirect_uri], grant_types: ["authorization_code"], first_party: true, allowed_groups: ["Wiki users"] });
		wiki.client_secret = made.client_secret;
	},

	async "the administrator names the managers"() {
		const page = await openConsole(browser, cluster, { path: `/groups?open=${ids["Wiki users"]}&tab=managers` });
		await page.getByRole("checkbox", { name: "Team leads" }).check();
		await page.getByLabel("Allow access requests").check();
		await save(page);
		await confirm(page, "Create an invitation", (question) => question.getByLabel("Note").fill("Open day"));
		await page.getByText("Open day, by root").waitFor();
		expect("invitations for employees", await page.getByText("New accounts are not outsiders.").count(), 0);
		await look(page, "managers of a group");
		await confirm(page, "Withdraw");
		await page.getByText("There are no active invitations").waitFor();

		await page.reload();
		await confirm(page, "Create an invitation", (question) => question.getByLabel("Invite employees").check());
		await page.getByText("New accounts are not outsiders.").first().waitFor();
		await confirm(page, "Withdraw");
		await page.getByText("There are no active invitations").waitFor();
		await page.context().close();
	},

	async "the help desk resets all 27 colleagues, and nobody who is protected"() {
		const token = await logIn(cluster, "hana", password);
		const statuses = (names) => Promise.all(names.map(async (name) => (await ask(token, "POST", `users/${name}/setup-link`, {})).status));
		expect("the colleagues who got a link", (await statuses(colleagues)).filter((status) => status === 201).length, 27);
		expect("the answers for protected people", (await statuses([...Object.keys(guarded), "root"])).join(), "403,403,403,403");

		const page = await consoleOf("hana");
		expect("the help desk's first screen", new URL(page.url()).pathname, "/console/users");
		await page.goto(`${cluster.url}/console/users?open=${ids.grace}&tab=credentials`);
		await page.getByText("The help desk can't change the account of grace").waitFor();
		await settled(page);
		expect("the reset buttons for Grace", await page.getByRole("button", { name: /Create a link to choose a password|Help sign in|Stop access/ }).count(), 0);
		await page.goto(`${cluster.url}/console/users?open=${ids.colleague1}&tab=credentials`);
		await confirm(page, "Create a link to choose a password");
		await page.locator(".typed-code").first().waitFor();
		await stopAccess(page, "Stayed signed in somewhere", "End sessions");
		await page.getByText("The link that you created has been used or cancelled").waitFor();
		expect("the codes of a cancelled link", await page.locator(".typed-code").count(), 0);
		await page.getByRole("button", { name: "Help sign in" }).click();
		await look(page, "help desk choices");
		await page.getByRole("button", { name: "Cancel" }).click();
		await helpSignIn(page, "Forgot the password", "Create a link to choose a password");
		const code = await page.locator(".typed-code").first().textContent();
		await look(page, "help desk reset");
		await page.context().close();

		colleague = await typeCode(code, (form) => look(form, "invitation code"));
		await colleague.fill("#password", `${password}-new`);
		await colleague.click("#setup-submit");
		await colleague.locator("#done-login").waitFor();
	},

	async "the help desk signs a colleague out, and disables and enables another"() {
		await logIn(cluster, "colleague1", `${password}-new`);
		const page = await consoleOf("hana", `/users?open=${ids.colleague3}`);
		await stopAccess(page, "Away for now", "Disable", (question) => question.getByText("They would no longer be able to sign in").waitFor());
		await confirm(page, "Enable");
		await page.getByText("colleague3 is enabled, but can't sign in yet").waitFor(); // the account has no password
		await page.goto(`${cluster.url}/console/users?search=grace`);
		await page.getByLabel("Select all").check();
		await page.getByText("1 selected").waitFor();
		expect("the bulk actions for Grace", await page.getByRole("button", { name: /Invite|End sessions|Disable|Add|Remove/ }).count(), 0);
		await page.goto(`${cluster.url}/console/users?open=${ids.colleague1}`);
		await stopAccess(page, "Stayed signed in somewhere", "End sessions", (question) => question.getByText("They would be signed out").waitFor());
		await page.getByText(/sessions? ended/).waitFor();
		await page.context().close();
	},

	async "a colleague is refused, and asks for access"() {
		await openWiki(colleague);
		await signIn(colleague, "colleague1", `${password}-new`);
		await look(colleague, "refused with an offer");
		await colleague.click("#denied-ask");
		await colleague.fill("#reason", "I write the release notes.");
		await look(colleague, "ask for access");
		await colleague.click("#request-submit");
		await colleague.getByText("is waiting for the group’s managers").waitFor();
	},

	async "the team lead approves the request, without JavaScript"() {
		lead = await browser.newPage({ viewport: wide });
		await lead.goto(`${cluster.url}/account/applications`);
		await signIn(lead, "tariq", password);
		await lead.getByRole("link", { name: "My groups (1)" }).click();
		await lead.getByText("I write the release notes.").waitFor();
		await look(lead, "my groups");

		const plain = await browser.newPage({ javaScriptEnabled: false, storageState: await lead.context().storageState() });
		await plain.goto(lead.url());
		await plain.getByLabel("Or choose the last day of access").fill("2099-06-30");
		await plain.getByRole("button", { name: "Approve" }).click();
		await plain.locator("#requests-none").waitFor();
		await plain.close();
		expect("the end of the membership", (await read(`groups/${ids["Wiki users"]}/members`)).members[0].until, "2099-07-01T00:00:00Z");
		expect("the colleague's token is active", (await introspect(await wikiToken(colleague))).active, true);
	},

	async "the team lead admits a visitor for one day"() {
		await lead.getByRole("link", { name: "Wiki users" }).click();
		await lead.fill("#note", "Dana Reyes");
		await lead.click("#invite-submit");
		const code = await lead.locator("#slip-code").textContent();
		await look(lead, "slip");
		await lead.emulateMedia({ media: "print" });
		await photograph(lead, "printed slip");
		await lead.emulateMedia({ media: null });
		await lead.click("#groups-back");
		await look(lead, "managed group");

		const visitor = await typeCode(code);
		await visitor.locator("#access-ends").waitFor();
		await look(visitor, "join");
		await createAccount(visitor, "Dana Reyes", "dana");
		await look(visitor, "welcome");
		expect("the visitor's token is active", (await introspect(await wikiToken(visitor))).active, true);
		expect("the hours until the account expires", Math.round((new Date((await read("users/dana")).expires_at) - Date.now()) / 3_600_000), 24);
		await visitor.close();
	},

	// Nobody can wait for a day. So the team lead moves the end of Dana's membership, and the account's own end is checked above.
	async "the visitor's access ends on time"() {
		const token = await logIn(cluster, "tariq", password);
		const visitor = await browser.newPage({ viewport: wide });
		await openWiki(visitor);
		await signIn(visitor, "dana", password);
		const access = await wikiToken(visitor);
		const end = Math.ceil(Date.now() / 1000) * 1000 + 5000;
		expect("the status of the new end", (await ask(token, "PATCH", `groups/${ids["Wiki users"]}/members`, { add: ["dana"], until: new Date(end) })).status, 200);
		for (let active = true; active; await pause(250)) {
			const asked = Date.now();
			({ active } = await introspect(access));
			expect("the token works after the end", active && asked > end, false);
			expect("the token is refused before the end", !active && Date.now() < end, false);
		}
		await openWiki(visitor);
		await visitor.locator("#denied").waitFor();
		await visitor.close();
	},

	async "the auditor reads everything and changes nothing"() {
		const token = await logIn(cluster, "astrid", password);
		const wikiUsers = `groups/${ids["Wiki users"]}`;
		const withoutEnded = (field, value) => (field === "members" && Array.isArray(value) ? value.filter(({ state }) => state !== "ended") : value); // the leader removes Dana's in the background
		const state = async () => JSON.stringify(await Promise.all(["users/colleague2", wikiUsers, `${wikiUsers}/members`, "invitations"].map(read)), withoutEnded);
		const before = await state();
		for (const [method, path, body] of [
			["POST", "users", { username: "mine", without_password: true }],
			["PATCH", "users/colleague2", { is_active: false }],
			["DELETE", "users/colleague2"],
			["POST", "users/colleague2/setup-link", {}],
			["PATCH", wikiUsers, { description: "mine" }],
			["PATCH", `${wikiUsers}/members`, { add: ["astrid"] }],
			["POST", "invitations", { groups: ["Wiki users"] }],
			["PATCH", "clients/wiki", { allowed_groups: [] }],
		]) {
			expect(`${method} ${path}`, (await ask(token, method, path, body)).status, 403);
		}
		expect("the state afterwards", await state(), before);

		const page = await consoleOf("astrid", "/audit?search=access_request");
		await page.getByText(/tariq approved an access request from colleague1 ?: group Wiki users for wiki until Ju\w \d+, 2099/).waitFor();
		await page.goto(`${cluster.url}/console/audit?search=dana`);
		await page.getByText(/tariq changed the end date of a group membership or role of dana ?: group Wiki users until \w{3} \d/).waitFor();
		await look(page, "audit of temporary access");
		await page.goto(`${cluster.url}/console/groups?open=${ids["Wiki users"]}&tab=managers`);
		await page.getByText("There are no active invitations").waitFor();
		const changing = page.getByRole("main").getByRole("button", { name: /Save|Create|Add|Remove|Delete|Disable|Lock|Off-board|Help sign in|Stop access/ });
		expect("the buttons on a group", await changing.count(), 0);
		await look(page, "auditor");
		await page.goto(`${cluster.url}/console/users?open=${ids.colleague2}`);
		await openTab(page, "Credentials");
		await settled(page);
		expect("the buttons on a user", await changing.count(), 0);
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
	application.close();
	await cluster.stop();
}
conclude();
