// Reload and Back never send a password or a code again, and never bring a new key back: with and without scripts, and with and
// without the back/forward cache.
// Usage: node history.js KEYSTONE

import { setTimeout as pause } from "node:timers/promises";
import { conclude, expect, launch, report } from "./browser.js";
import { create, password } from "./cluster.js";
import { appCode } from "./device.js";
import { serve } from "./serve.js";

const cluster = await serve(process.argv[2], { names: ["a"], settings: { KEYSTONE_NO_RATE_LIMIT: "true" } });
let users = 0;

async function setActive({ id }, is_active) {
	const headers = { Authorization: `Bearer ${cluster.admin.token}`, "Content-Type": "application/json" };
	const answer = await fetch(`${cluster.url}/api/v1/admin/users/${id}`, { method: "PATCH", headers, body: JSON.stringify({ is_active }) });
	expect("the status of the change", answer.status, 200);
}

// openTab drives the tab by the DevTools protocol alone, because Playwright loses track of a page that comes from the cache.
async function openTab(context) {
	const devTools = await context.newCDPSession(await context.newPage());
	const tab = { forms: 0, restored: 0 };
	let navigations = 0;
	devTools.on("Network.requestWillBeSent", ({ request }) => (tab.forms += request.method === "POST"));
	devTools.on("Page.frameNavigated", ({ type }) => {
		navigations++;
		tab.restored += type === "BackForwardCacheRestore";
	});
	await devTools.send("Network.enable");
	await devTools.send("Page.enable");

	async function run(expression) {
		const answer = await devTools.send("Runtime.evaluate", { expression, returnByValue: true, userGesture: true }).catch(() => undefined);
		return answer?.result.value;
	}

	// A page that has emptied itself is about to load again.
	async function navigate(start) {
		const before = navigations;
		await start();
		for (const end = Date.now() + 30_000; Date.now() < end; await pause(50)) {
			if (navigations > before && (await run(`document.readyState === "complete" && document.body.children.length > 0`))) {
				return;
			}
		}
		throw new Error(`no page has arrived at ${await run("location.href")}`);
	}

	const element = (selector) => `document.querySelector(${JSON.stringify(selector)})`;
	return Object.assign(tab, {
		open: (path) => navigate(() => devTools.send("Page.navigate", { url: cluster.url + path })),
		reload: () => navigate(() => devTools.send("Page.reload")),
		click: (selector) => navigate(() => run(`${element(selector)}.click()`)),
		read: (selector, property = "textContent") => run(`${element(selector)}?.${property}`),
		shows: async (selector) => expect(`the page has ${selector}`, await run(`!!${element(selector)}`), true),

		async back() {
			const { currentIndex, entries } = await devTools.send("Page.getNavigationHistory");
			await navigate(() => devTools.send("Page.navigateToHistoryEntry", { entryId: entries[currentIndex - 1].id }));
		},

		async send(fields) {
			for (const [id, value] of Object.entries(fields)) {
				await run(`${element(`#${id}`)}.value = ${JSON.stringify(value)}`);
			}
			await tab.click(`form:has(#${Object.keys(fields)[0]}) button.primary`);
		},
	});
}

async function signOutBeside(context) {
	const tab = await openTab(context);
	await tab.open("/logout");
	await tab.click("#logout-confirm");
}

// setUpApp signs in, and returns the secret of a new authenticator app.
async function setUpApp(tab, username) {
	await tab.open("/account/authenticator-app");
	await tab.send({ username, password });
	const seed = await tab.read("#secret");
	await tab.send({ code: appCode(seed) });
	await tab.shows("#recovery-codes");
	return seed;
}

const redirect_uri = `${cluster.url}/health/ready`;
const request = { client_id: "payroll", redirect_uri, response_type: "code", scope: "openid", code_challenge: "a".repeat(43), code_challenge_method: "S256" };

const tasks = {
	async "reload a refused sign-in, and go back to it"(tab, user) {
		await setActive(user, false);
		await tab.open("/login");
		await tab.send({ username: user.username, password });
		await tab.shows("#fault");
		await setActive(user, true);

		await tab.reload();
		await tab.shows("#login-submit");
		await tab.open("/register");
		await tab.back();
		await tab.shows("#login-submit");
		expect("the forms that were sent", tab.forms, 1);
	},

	async "go back to a sign-in page that has been filled in"(tab, user) {
		await setActive(user, false);
		await tab.open("/login");
		await tab.send({ username: user.username, password });
		await tab.back();
		expect("the password", await tab.read("#password", "value"), "");
	},

	async "reload a new key, and go back to one"(tab, { username }) {
		await tab.open("/account/api-keys");
		await tab.send({ username, password });
		await tab.send({ name: "First" });
		await tab.shows("#key-secret");
		await tab.reload();
		expect("the key after a reload", await tab.read("#key-secret"), undefined);
		await tab.shows("#fault");

		for (const leave of [() => tab.click("#nav-account"), () => tab.open("/health/ready")]) {
			await tab.send({ name: "Another" });
			await tab.shows("#key-secret");
			await leave();
			await tab.back();
			expect("the key after Back", await tab.read("#key-secret"), undefined);
		}
		expect("the forms that were sent", tab.forms, 4);
	},

	async "go back through a second step after a sign-out"(tab, { username }, context) {
		const seed = await setUpApp(tab, username);
		await tab.click("#factor-continue");
		await tab.back();
		expect("the recovery codes after Back", await tab.read("#recovery-codes"), undefined);

		await signOutBeside(context);
		await tab.open("/login");
		await tab.send({ username, password });
		await tab.send({ code: "12345" });
		await tab.send({ code: appCode(seed, 1) });
		await tab.shows("#nav-sign-out");

		await signOutBeside(context);
		for (let steps = 0; steps < 2; steps++) {
			await tab.back();
			await tab.shows("#login-submit");
		}
		expect("the forms that were sent", tab.forms, 5);
	},

	async "go back after a sign-in with a second step"(tab, { username }, context) {
		const seed = await setUpApp(tab, username);
		await signOutBeside(context);
		await tab.open("/login");
		await tab.send({ username, password });
		await tab.send({ code: appCode(seed, 1) });
		await tab.back();
		await tab.shows("#nav-sign-out");
	},

	async "go back after a second step that an application has asked for"(tab, { username }, context) {
		await tab.open("/login");
		await tab.send({ username, password });
		const other = await context.browser().newContext();
		const seed = await setUpApp(await openTab(other), username);
		await other.close();

		await tab.open(`/oauth2/authorize?${new URLSearchParams(request)}`);
		await tab.send({ code: appCode(seed, 1) });
		await tab.back();
		expect("where Back leads", await tab.read("html", "ownerDocument.location.pathname"), "/health/ready");
	},

	async "go back to an account page after a sign-out"(tab, { username }) {
		await tab.open("/account/profile");
		await tab.send({ username, password });
		await tab.click("#nav-sign-out");
		await tab.click("#logout-confirm");
		await tab.back();
		await tab.back();
		await tab.shows("#login-submit");
	},

	async "sign in with two tabs"(tab, { username }, context) {
		const second = await openTab(context);
		for (const step of [(t) => t.open("/login"), (t) => t.send({ username, password: "wrong" }), (t) => t.send({ username, password })]) {
			await step(tab);
			await step(second);
		}
		await tab.shows("#nav-sign-out");
		await second.shows("#nav-sign-out");
	},
};

async function checkBrowser(backForwardCache) {
	const browser = await launch({ backForwardCache });
	let restored = 0;
	for (const javaScriptEnabled of [true, false]) {
		for (const [task, carryOut] of Object.entries(tasks)) {
			const name = `${task} (cache: ${backForwardCache}, scripts: ${javaScriptEnabled})`;
			const context = await browser.newContext({ javaScriptEnabled });
			const tab = await openTab(context);
			const user = await create(cluster, "users", { username: `person${users++}`, password });
			await carryOut(tab, user, context).then(() => console.log(`ok: ${name}`), (error) => report(name, error.message));
			restored += tab.restored;
			await context.close();
		}
	}
	await browser.close();
	expect("pages have come from the back/forward cache", restored > 0, backForwardCache);
}

try {
	await create(cluster, "clients", { client_id: "payroll", name: "Payroll", redirect_uris: [redirect_uri], grant_types: ["authorization_code"], first_party: true, second_factor: true });
	await checkBrowser(false);
	await checkBrowser(true);
} finally {
	await cluster.stop();
}
conclude();
