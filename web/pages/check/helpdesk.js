// Each task of a help desk with each kind of account, in Chromium. A task ends with the owner signed in, and the old credential refused.
// Usage: node helpdesk.js KEYSTONE

import { createHash, createHmac, randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { setTimeout as pause } from "node:timers/promises";
import { card, chooseSituation, conclude, confirm, examine, expect, helpSignIn, launch, openConsole, openTab, phone, photograph, report, stopAccess, wide } from "./browser.js";
import { create, freePorts, logIn, password } from "./cluster.js";
import { openDevice } from "./device.js";
import { startDirectory } from "./directory.js";
import { asClient, serve } from "./serve.js";

const accounts = [
	{ kind: "a password", username: "paula", password },
	{ kind: "only a passkey", username: "kenji", passkeyOnly: true },
	{ kind: "a directory", username: "dora", password, inDirectory: true },
	{ kind: "a required factor", username: "rafael", password, needsFactor: true },
];

const browser = await launch();
let directory, cluster, radiusPort, device;
let admin, desk; // their consoles

let passwordsChosen = 0;

const newPassword = () => `Other-horse-${++passwordsChosen}`;
const read = async (path) => (await fetch(`${cluster.url}/api/v1/admin/${path}`, { headers: { Authorization: `Bearer ${cluster.admin.token}` } })).json();
const shown = (page, label) => page.getByLabel(label, { exact: true }).textContent();
const admitted = async (account, codes) => expect("the owner signs in", await device.signsIn(account, codes), true);
const refused = async (what, account, codes) => expect(`${what} signs in`, await device.signsIn({ ...account }, codes), false);

async function until(what, isTrue) {
	for (const end = Date.now() + 60_000; !(await isTrue()); await pause(200)) {
		expect(what, Date.now() < end, true);
	}
}

const seen = new Set();

// look examines a screen at both widths, the first time that it comes up.
async function look(page, name) {
	for (const viewport of seen.has(name) ? [] : [phone, wide]) {
		await page.setViewportSize(viewport);
		await examine(page, name);
	}
	seen.add(name);
}

const openPerson = (page, { id }) => page.goto(`${cluster.url}/console/users?open=${id}`);

function changeInDirectory(account) {
	account.password = newPassword();
	directory.setPassword(account.username, account.password);
}

// comeBack uses the link on the screen, if the account is one that gets a link.
async function comeBack(page, account) {
	if (!account.inDirectory) {
		await device.useLink(account, await shown(page, "Link"), account.passkeyOnly ? undefined : newPassword());
	}
	await admitted(account);
}

async function reportLoss(labels) {
	await helpSignIn(desk, "Lost a device", "Shut the device out", async (question) => {
		for (const label of labels) {
			await question.getByLabel(label).check();
		}
		if (labels.length > 1) {
			await look(desk, "what was on the device");
		}
	});
	await card(desk, "Result").waitFor();
}

// An app's next code works only once, so a task that needs one follows a task in which the person sets up a new app.
const tasks = {
	async "is locked out"(account) {
		await until("the account is locked", async () => {
			await logIn(cluster, account.username, "a-wrong-guess");
			return (await read(`users/${account.id}`)).locked_until;
		});
		await until("the refusal is recorded", async () => (await read(`users/${account.id}/sign-ins`)).last_refusal);
		await openPerson(desk, account);
		await card(desk, "Latest sign-ins").getByText("Last refused").filter({ hasText: /password|Locked/ }).waitFor();
		await look(desk, "summary");
		await chooseSituation(desk, "Help sign in", "Is locked out");
		await desk.getByText("can sign in now").waitFor();
		await admitted(account);
	},

	async "lost a device"(account) {
		const lost = { ...account };
		await reportLoss(account.passkeyOnly ? ["Passkey"] : ["Saved password", ...(account.app ? ["Authenticator app"] : [])]);
		await look(desk, "after a lost device");
		if (account.inDirectory) {
			await desk.getByText("The password on the device still works. Change it now in the directory").waitFor();
			changeInDirectory(account);
		}
		await refused("the lost device", lost);
		await comeBack(desk, account);
	},

	async "was stolen"(account) {
		const stolen = { ...account };
		await openPerson(admin, account);
		await stopAccess(admin, "Account may be stolen", "Lock down");
		await admin.getByText("Locked down", { exact: true }).waitFor();
		expect("the buttons that enable the old credentials", await admin.getByRole("button", { name: /^Enable/ }).count(), 0);
		await confirm(admin, "Recover with new credentials", async (question) => {
			if (account.inDirectory) {
				const tooEarly = await create(cluster, `users/${account.id}/recover`, {}).catch((error) => error);
				expect("a recovery waits for the directory", /changed_at_provider/.test(tooEarly.message), true);
				changeInDirectory(account);
				await question.getByLabel("The password was changed in the directory").check();
				await look(admin, "locked down");
			}
		});
		await card(admin, "Result").waitFor();
		expect("the offers to email the link", await admin.getByRole("link", { name: "Write an email" }).count(), 0);
		await refused("the thief", stolen);
		if (stolen.password && !account.inDirectory) {
			await device.useLink(stolen, await shown(admin, "Link"), stolen.password);
			await device.page.getByText("Must not be one of your recent passwords").first().waitFor();
		}
		await comeBack(admin, account);
	},

	// Somebody with only a passkey has no password to forget. They get one in the next task.
	async "forgot the password"(account) {
		const forgotten = account.password;
		await openPerson(desk, account);
		if (account.passkeyOnly) {
			return card(desk, "How they sign in").getByText("Passkeys").waitFor();
		}
		if (account.inDirectory) {
			await desk.getByText("If it is forgotten, reset it there").waitFor();
			changeInDirectory(account);
		} else {
			await helpSignIn(desk, "Forgot the password", "Create a link to choose a password");
		}
		await comeBack(desk, account);
		await refused("the forgotten password", { username: account.username, password: forgotten });
		expect("the page that refuses it asks for a password", await device.page.locator("#password").count(), 1);
	},

	async "left the phone at home"(account) {
		if (account.passkeyOnly) {
			await helpSignIn(desk, "Left the phone at home", "Create the link first");
			await device.useLink(account, await shown(desk, "Link"), newPassword());
		} else if (!account.app) {
			await addAppAndLoseNASPassword(account);
		}
		await openPerson(desk, account);
		await helpSignIn(desk, "Left the phone at home", "Create a one-time code");
		const codes = { oneTimeCode: await shown(desk, "One-time code") };
		const withoutPhone = { username: account.username, password: account.password };
		await admitted(withoutPhone, codes);
		await refused("the used code", withoutPhone, codes);
	},
};

async function addAppAndLoseNASPassword(account) {
	const { page } = device;
	await admitted(account);
	await page.goto(`${cluster.url}/account/applications`);
	await page.getByRole("link", { name: "NAS Use your account password" }).waitFor();
	await page.click("#nav-account");
	await page.getByText("your account password doesn’t work for: NAS").waitFor();
	await page.click("#factor-add");
	await device.setUpApp(account);
	await page.getByText("your account password doesn’t work for: NAS").waitFor();
	await look(page, "second factor added");
	await page.goto(`${cluster.url}/account/applications`);
	await look(page, "my applications");
	await page.getByRole("link", { name: "NAS Needs a device password" }).click();
	await page.getByLabel("Name of the device").waitFor();
}

async function createAccount(account) {
	const { username } = account;
	if (account.inDirectory) {
		directory.add(username, password);
	} else {
		const roles = account.needsFactor ? ["user", "careful"] : ["user"];
		await create(cluster, "users", { username, email: `${username}@example.com`, roles, password: account.password, without_password: account.passkeyOnly });
	}
	if (account.passkeyOnly) {
		await device.useLink(account, (await create(cluster, `users/${username}/setup-link`, {})).url);
	}
	await admitted(account);
	account.id = (await read(`users/${username}`)).id;
}

// sendStatusServer sends the shortest RADIUS request that depends on the shared secret (RFC 5997).
async function sendStatusServer(secret) {
	const packet = Buffer.concat([Buffer.from([12, 1, 0, 38]), randomBytes(16), Buffer.from([80, 18]), Buffer.alloc(16)]);
	createHmac("md5", secret).update(packet).digest().copy(packet, 22);
	const socket = createSocket("udp4");
	await new Promise((sent) => socket.send(packet, radiusPort, "127.0.0.1", sent));
	socket.close();
}

const steps = {
	async "set up the office"() {
		directory = await startDirectory();
		radiusPort = (await freePorts(4)) + 3; // serve uses the first three
		cluster = await serve(process.argv[2], { names: ["a"], settings: { ...directory.settings, KEYSTONE_NO_RATE_LIMIT: "true", KEYSTONE_RADIUS: `127.0.0.1:${radiusPort}` } });
		await until("the built-in roles exist", async () => (await read("roles/support")).id);
		await create(cluster, "providers", directory.provider);
		await create(cluster, "roles", { name: "careful", second_factor: true });
		await create(cluster, "clients", { client_id: "nas", name: "NAS", protocol: "ldap" });
		await create(cluster, "users", { username: "hana", password, roles: ["user", "support"] });
		device = await openDevice(browser, cluster.url);
		for (const account of accounts) {
			await createAccount(account);
		}
		admin = await openConsole(browser, cluster, { path: "/users" });
		desk = await openConsole(browser, { ...cluster, admin: { username: "hana", password } });
	},

	...Object.fromEntries(accounts.flatMap((account) => Object.entries(tasks).map(([name, task]) => [`somebody with ${account.kind} ${name}`, () => task(account)]))),

	async "a lost app that is required is replaced only with the setup code"() {
		const account = accounts.find(({ needsFactor }) => needsFactor);
		await openPerson(desk, account);
		await reportLoss(["Authenticator app"]);
		await refused("the password without the setup code", account);
		await admitted(account, { setupCode: await shown(desk, "Setup code") });
	},

	async "single sign-on is in the summary and in the history"() {
		const account = accounts.find(({ needsFactor }) => needsFactor); // who is still signed in
		const redirect_uri = `http://127.0.0.1:${cluster.sparePort}/callback`;
		const wiki = await create(cluster, "clients", { client_id: "wiki", name: "Wiki", redirect_uris: [redirect_uri], grant_types: ["authorization_code"], first_party: true });
		const code_verifier = randomBytes(32).toString("base64url");
		const code_challenge = createHash("sha256").update(code_verifier).digest("base64url");
		const params = { client_id: "wiki", redirect_uri, response_type: "code", scope: "openid", state: "1", code_challenge, code_challenge_method: "S256" };
		const answer = await device.page.request.get(`${cluster.url}/oauth2/authorize`, { params, maxRedirects: 0 });
		const code = new URL(answer.headers().location).searchParams.get("code");
		await asClient(`${cluster.url}/oauth2/token`, wiki, { grant_type: "authorization_code", code, redirect_uri, code_verifier });
		await openPerson(admin, account);
		await card(admin, "Latest sign-ins").getByText("signed in to wiki").waitFor();
		await openTab(admin, "History");
		await card(admin, "History").getByText("signed in to wiki").waitFor();
	},

	async "the help desk tells a wrong password from a missing directory entry, and the person can't"() {
		const account = { username: "dario", password, inDirectory: true };
		await createAccount(account);
		const answerTo = async (attempt, reason) => {
			await refused("the attempt", attempt);
			await until("the refusal is recorded", async () => JSON.stringify((await read(`users/${account.id}/sign-ins`)).last_refusal ?? "").includes(reason));
			await openPerson(desk, account);
			await card(desk, "Latest sign-ins").getByText("Last refused").filter({ hasText: reason }).waitFor();
			return device.page.getByRole("alert").first().textContent();
		};

		const toWrongPassword = await answerTo({ username: account.username, password: "a-wrong-guess" }, "has refused the password");
		directory.remove(account.username);
		expect("what the person reads", await answerTo(account, "has no entry for this person"), toWrongPassword);
	},

	async "a wrong RADIUS secret shows on the application's page"() {
		await create(cluster, "clients", { client_id: "wifi", name: "Wi-Fi", protocol: "radius", allowed_ips: ["127.0.0.1/32"] });
		await until("the packet is noticed", async () => {
			await sendStatusServer("a mistyped secret");
			return (await read("clients/wifi/findings")).findings.length > 0;
		});
		await admin.goto(`${cluster.url}/console/clients?open=wifi`);
		await admin.getByText("with a wrong shared secret in the last hour. 127.0.0.1").waitFor();
		await look(admin, "wrong RADIUS secret");
	},
};

let step;
try {
	for (step of Object.keys(steps)) {
		await steps[step]();
		console.log(`ok: ${step}`);
	}
} catch (error) {
	report(step, error.stack);
	for (const [i, context] of browser.contexts().entries()) {
		await photograph(context.pages()[0], `failed ${i}`);
	}
} finally {
	await browser.close();
	await cluster?.stop();
	await directory?.stop();
}
conclude();
