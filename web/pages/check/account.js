// On the hosted pages, no form loses anything, no page says something untrue, and everyday jobs can be done.
// People use two tabs, Reload, Back, Enter and double clicks.
// Usage: node account.js KEYSTONE

import { checkWidth, conclude, expect, launch, phone, photograph, report } from "./browser.js";
import { create, password } from "./cluster.js";
import { appCode, openDevice } from "./device.js";
import { serve } from "./serve.js";

const browser = await launch();
const cluster = await serve(process.argv[2], { names: ["a"] }).catch(async (error) => {
	await browser.close();
	throw error;
});

async function admin(method, path, body) {
	const headers = { Authorization: `Bearer ${cluster.admin.token}`, "Content-Type": "application/json" };
	const answer = await fetch(`${cluster.url}/api/v1/admin/${path}`, { method, headers, ...(body && { body: JSON.stringify(body) }) });
	expect(`the status of ${method} ${path}`, answer.status, 200);
	return answer.json();
}

// openTab returns a tab of a phone's browser, or a second tab beside another one.
async function openTab(beside) {
	const context = beside?.context() ?? (await browser.newContext({ viewport: phone, reducedMotion: "reduce" }));
	const device = await openDevice(context, cluster.url);
	const { page, submit } = device;
	page.on("pageerror", (error) => report(page.url(), error.message));
	return {
		...device,
		open: (path) => page.goto(cluster.url + path),
		count: (selector) => page.locator(selector).count(),

		// send fills in fields by their ids, and presses Enter in the last one.
		async send(fields) {
			for (const [id, value] of Object.entries(fields)) {
				await page.fill(`#${id}`, value);
			}
			await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
		},

		async chooseGerman() {
			await page.click(".languages summary");
			await submit("[name=ui_locales][value=de]");
		},

		// confirm fails if the button can be pressed before its question is open.
		async confirm(name, button = `button[name=${name}]`) {
			expect(`${name} is one tap away`, await page.isVisible(button), false);
			await page.click(`[data-asks=${name}]`);
			await checkWidth(page, name);
			await photograph(page, name);
			await submit(button);
		},
	};
}

async function signedIn(username, more) {
	const account = { ...(await create(cluster, "users", { username, password, ...more })), password };
	const tab = await openTab();
	expect(`${username} is signed in`, await tab.signsIn(account), true);
	return { ...tab, account };
}

async function administratorOf(organization) {
	await create(cluster, "organizations", { name: organization });
	const tab = await signedIn(`${organization}-admin`, { organization });
	await admin("PATCH", `organizations/${organization}`, { admins: [tab.account.username] });
	return tab;
}

// demandSignIn adds a second factor in another browser, after which the tab's sign-in is too weak for changes. That has the
// same effect as a sign-in that is too old. It returns a function that passes the sign-in.
async function demandSignIn({ account, send }) {
	const other = await openTab();
	expect("the other browser is signed in", await other.signsIn(account), true);
	await other.open("/account/authenticator-app");
	await other.setUpApp(account);
	return async () => {
		await send({ password });
		await send({ code: appCode(account.app, 1) });
	};
}

const continuesAfterSignIn = {
	async "add a passkey on a page that was left open"() {
		const { page, open, send, storedPasskey } = await signedIn("slow");
		await open("/account");
		await page.evaluate(() => {
			const later = Date.now() + 9 * 60_000;
			Date.now = () => later;
		});
		await send({ name: "Blue key" });
		expect("the device's passkey before the sign-in", await storedPasskey(), undefined);
		await send({ password });

		await page.locator("#resumed + #passkey-new #passkey-add:focus").waitFor();
		await checkWidth(page, "resumed");
		await photograph(page, "resumed");
		await send({});
		await page.locator("#recovery-codes").waitFor();
		await open("/account");
		await page.getByText("Blue key", { exact: true }).waitFor();
	},

	async "finish an authenticator app after a sign-in, and tell it from the first"() {
		const tab = await signedIn("twice");
		const { page, open, send } = tab;
		await open("/account/authenticator-app");
		const scanned = await page.textContent("#secret");
		const signInAgain = await demandSignIn(tab);
		await send({ code: appCode(scanned) });
		await signInAgain();
		await page.locator("#resumed").waitFor();
		await send({ code: appCode(scanned) });

		const apps = page.locator("li:has([name=rename-factor])");
		expect("the apps", (await apps.locator("strong").allTextContents()).join(), "Authenticator app 1,Authenticator app 2");
		expect("apps that are called unused", await apps.getByText("Never used").count(), 0);
		await apps.last().locator("[data-asks=rename-factor]").click();
		await apps.last().locator("[name=passkey-name]").fill("Tablet");
		await checkWidth(page, "two apps");
		await photograph(page, "two apps");
		await send({});
		await page.getByText("Authenticator app · Tablet").waitFor();
	},

	async "create an API key after a sign-in"() {
		const tab = await signedIn("interrupted");
		const { page, open, send } = tab;
		await open("/account/api-keys");
		const signInAgain = await demandSignIn(tab);
		await page.selectOption("#days", "7");
		await send({ name: "Backup" });
		await signInAgain();
		await page.locator("#resumed").waitFor();
		expect("the form", `${await page.inputValue("#name")} ${await page.inputValue("#days")}`, "Backup 7");
		await send({});
		await page.locator("#key-secret").waitFor();
	},

	async "follow the link to a sign-in, and return to the passkeys"() {
		const tab = await signedIn("returning");
		const signInAgain = await demandSignIn(tab);
		await tab.open("/account");
		await tab.submit("#passkey-login");
		await signInAgain();
		await tab.page.locator("#passkeys:target").waitFor();
	},
};

const losesNothing = {
	async "save a profile in two tabs"() {
		const first = await signedIn("tabs", { first_name: "Ann", last_name: "Old" });
		const second = await openTab(first.page);
		await first.open("/account/profile");
		await second.open("/account/profile");
		await first.send({ last_name: "New" });
		await second.send({ phone: "not a number" });
		await second.send({ phone: "+447700900123" });
		const saved = await admin("GET", `users/${first.account.id}`);
		expect("both changes", `${saved.last_name} ${saved.phone}`, "New +447700900123");
	},

	async "leave a half-filled form, and change the language in it"() {
		const { page, open, send, chooseGerman } = await signedIn("half");
		const questions = [];
		page.on("dialog", (dialog) => (questions.push(dialog.type()), dialog.accept()));
		await open("/account/profile");
		await page.click("#first_name"); // browsers ask only somebody who has touched the page
		await page.keyboard.type("Ann");
		await page.reload();
		expect("the questions at a reload", questions.join(), "beforeunload");

		await page.fill("#first_name", "Anna");
		await chooseGerman();
		expect("the name in another language", await page.inputValue("#first_name"), "Anna");
		await send({ last_name: "Berg" });
		expect("the questions if nothing is lost", questions.length, 1);
	},

	async "change the language while registering on a shared computer"() {
		const { page, open, chooseGerman } = await openTab();
		await open("/register");
		await page.fill("#username", "visitor");
		await page.fill("#password", password);
		await page.click(".reveal");
		await page.check("#shared");
		await chooseGerman();
		expect("the form", `${await page.inputValue("#username")} ${await page.isChecked("#shared")}`, "visitor true");
		expect("the password", await page.inputValue("#password"), "");
	},

	async "correct a refused API key"() {
		const { page, open, send } = await signedIn("scripter");
		await open("/account/api-keys");
		await page.selectOption("#days", "7");
		await send({ name: "x".repeat(101) });
		expect("the lifetime", await page.inputValue("#days"), "7");
	},

	async "correct a refused approval"() {
		await create(cluster, "groups", { name: "Leads" });
		await create(cluster, "groups", { name: "Staff", managed_by: ["Leads"], allow_requests: true });
		await create(cluster, "clients", { client_id: "wiki", name: "Wiki", redirect_uris: [cluster.url], grant_types: ["authorization_code"], allowed_groups: ["Staff"] });
		const reader = await signedIn("reader");
		await reader.open("/account/request?application=wiki");
		await reader.send({ reason: "New here" });

		const { page, open, submit } = await signedIn("lead", { groups: ["Leads"] });
		await open("/account/groups");
		await page.selectOption("[name=for]", "1d");
		await page.fill("[name=last_day]", "2020-01-01");
		await submit("[name=answer][value=allow]");
		expect("the term", await page.inputValue("[name=for]"), "1d");
	},

	async "reload, click twice and change the language around a second factor"() {
		const { page, account, open, send, count, submit, setUpApp, chooseGerman } = await signedIn("hasty");
		await open("/account/authenticator-app");
		const scanned = await page.textContent("#secret");
		await page.reload();
		expect("the secret after a reload", await page.textContent("#secret"), scanned);
		await setUpApp(account);
		await page.reload();
		await page.getByText("codes are shown only once").waitFor();

		expect("new codes are one tap away", await page.isVisible("[name=new-codes]"), false);
		await page.dblclick("[data-asks=new-codes]");
		await page.locator("[name=new-codes]").evaluate((button) => button.dispatchEvent(new MouseEvent("click", { detail: 2, bubbles: true, cancelable: true })));
		expect("a second click sends a form", await count("[aria-busy]"), 0);
		await submit("[name=new-codes]");
		await page.locator("#recovery-codes").waitFor();

		await page.context().clearCookies();
		await open("/login");
		await send({ username: account.username, password });
		await chooseGerman();
		expect("the second step in another language", await page.isVisible("#factor-submit"), true);
	},

	async "answer a question before a member, an invitation, an application or all keys go"() {
		const { page, open, send, submit, confirm } = await administratorOf("careful");
		await open("/account/groups");
		await send({ name: "Sales" });
		await page.selectOption("#for-add", "7d");
		await send({ person: "careful-admin" });
		await confirm("remove");
		await submit("#invite-submit");
		await submit("#groups-back");
		await confirm("withdraw");

		const redirect_uri = `${cluster.url}/health/ready`;
		await create(cluster, "clients", { client_id: "calendar", name: "Calendar", redirect_uris: [redirect_uri], grant_types: ["authorization_code"] });
		const user = await signedIn("planner");
		const request = { client_id: "calendar", redirect_uri, response_type: "code", scope: "openid", code_challenge: "a".repeat(43), code_challenge_method: "S256" };
		await user.open(`/oauth2/authorize?${new URLSearchParams(request)}`);
		await user.submit("#consent-allow");
		await user.open("/account");
		await user.confirm("app");
		await user.confirm("everywhere", "#sign-out-everywhere");
		await user.page.locator("#logout-login").waitFor();
	},
};

const tellsTheTruth = {
	async "enable somebody who was off-boarded, and go back"() {
		const { page, open, count, submit } = await administratorOf("acme");
		const { id } = await create(cluster, "users", { username: "leaver", password, organization: "acme" });
		await open(`/account/people/person?colleague=${id}`);
		for (const task of ["offboard", "enable"]) {
			await submit(`#task-${task}`);
			await submit("#task-submit");
		}
		await page.getByText("has no password or passkey").waitFor();
		await page.goBack();
		await page.goBack();
		await page.locator("#task-disable").waitFor();
		expect("notices of the off-boarding", await count("#changed"), 0);
	},

	async "make reset links for people with and without a confirmed address"() {
		const { open, count } = await administratorOf("bolt");
		const confirmed = await create(cluster, "users", { username: "ana", email: "ana@example.org", is_verified: true, password, organization: "bolt" });
		const without = await create(cluster, "users", { username: "ben", password, organization: "bolt" });
		for (const [{ id, username }, warnings] of [[confirmed, 1], [without, 0]]) {
			await open(`/account/people/person?colleague=${id}&task=link`);
			expect(`the warnings for ${username}`, await count("#link-unconfirms"), warnings);
		}
	},

	async "reload after an invitation, and try to remove the only passkey"() {
		const { id } = await create(cluster, "users", { username: "newcomer", without_password: true });
		const { page, submit, useLink, confirm } = await openTab();
		await useLink({}, (await create(cluster, `users/${id}/setup-link`, {})).url);
		await page.reload();
		await submit("#nav-account");
		await confirm("remove-passkey");
		await page.getByText("you need it to sign in").waitFor();
	},

	async "use a recovery code twice"() {
		const { page, account, open, send, submit, setUpApp } = await signedIn("forgetful");
		await open("/account/authenticator-app");
		await setUpApp(account);
		const code = await page.locator("#recovery-codes code").first().textContent();
		for (const landmark of ["#nav-sign-out", "text=Enter another of your saved codes"]) {
			await page.context().clearCookies();
			await open("/login");
			await send({ username: account.username, password });
			await submit("#factor-recovery");
			await send({ code });
			await page.locator(landmark).waitFor();
		}
	},

	async "delete an account on a private and on a shared computer"() {
		for (const shared of [false, true]) {
			const { username } = await create(cluster, "users", { username: `gone-${shared}`, password });
			const { page, open, send } = await openTab();
			await open("/login?next=/account/data");
			await page.setChecked("#shared", shared);
			await send({ username, password });
			await page.check("#confirm");
			await page.click("#delete-submit");
			await page.getByText("Your account was deleted").waitFor();
		}
	},

	async "send a form after somebody else has signed in"() {
		const first = await signedIn("earlier");
		const { username } = await create(cluster, "users", { username: "later", password });
		await first.open("/account/profile");
		const second = await openTab(first.page);
		await second.open("/login?other=1");
		await second.send({ username, password });
		await first.send({ first_name: "Mine" });
		await first.page.locator("#fault", { hasText: "Somebody else has signed in" }).waitFor();
	},
};

const everydayJobs = {
	async "register an international address after three taken names, and go back"() {
		const { page, open, send } = await openTab();
		await open("/register");
		for (const username of ["root", "root", "root", "odon"]) {
			await send({ username, email: "ödön@bücher.example", password });
		}
		await page.locator("#nav-sign-out").waitFor();
		await page.goBack();
		await page.locator("#register-submit").waitFor();
	},

	async "add and rename a passkey with Enter"() {
		const { page, open, send } = await signedIn("keyholder");
		await open("/account");
		await send({ name: "Phone" });
		await page.reload();
		await page.getByText("codes are shown only once").waitFor();
		await page.click("[data-asks=rename-passkey]");
		await page.fill("[name=passkey-name]", "Old phone");
		await send({});
		await page.getByText("Old phone", { exact: true }).waitFor();
	},

	async "correct the name from an invitation, and be listed by it"() {
		const { page, open } = await administratorOf("crew");
		const colleague = await signedIn("aaa", { organization: "crew", display_name: "Bob Typo" });
		await colleague.open("/account/profile");
		await colleague.send({ display_name: "x".repeat(101) });
		await colleague.page.getByText("Use at most 100 characters").waitFor();
		await colleague.send({ display_name: "Zoe Right" });
		await open("/account/people");
		expect("the list", (await page.locator("#people strong").allTextContents()).join(), "crew-admin,Zoe Right");
	},
};

try {
	for (const [name, task] of Object.entries({ ...continuesAfterSignIn, ...losesNothing, ...tellsTheTruth, ...everydayJobs })) {
		await task().then(() => console.log(`ok: ${name}`), (error) => report(name, error.message));
		await Promise.all(browser.contexts().map((context) => context.close()));
	}
} finally {
	await browser.close();
	await cluster.stop();
}
conclude();
