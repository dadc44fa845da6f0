// What the console says when something goes wrong: a harmful setting, a failing receiver, or a lost majority.
// Usage: node mishaps.js KEYSTONE [TEXT], where TEXT is a part of the names of the steps to run.

import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdir, rename } from "node:fs/promises";
import { createServer } from "node:http";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { conclude, examine, expect, go, launch, openConsole, photograph, report, warnedOfLoss } from "./browser.js";
import { logIn, startEmpty } from "./cluster.js";

const [keystone, only = ""] = process.argv.slice(2);
const longestWait = 60_000;
const longestStep = 4 * longestWait;

let browser, cluster, page, peer;

// within fails if the work takes too long, so that the check always ends.
async function within(milliseconds, work) {
	const late = pause(milliseconds, undefined, { ref: false }).then(() => Promise.reject(new Error(`no result after ${milliseconds / 1000} seconds`)));
	return Promise.race([work, late]);
}

async function until(what, holds) {
	for (const end = Date.now() + longestWait; !(await holds()); await pause(200)) {
		expect(`in time: ${what}`, Date.now() < end, true);
	}
}

async function ask(method, path, body) {
	const headers = { Authorization: `Bearer ${cluster.admin.token}`, "Content-Type": "application/json" };
	const answer = await fetch(`${cluster.url}/api/v1/admin/${path}`, { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(longestWait) });
	return { status: answer.status, body: await answer.json() };
}

async function must(method, path, body) {
	const answer = await ask(method, path, body);
	expect(`success of ${method} ${path} (${JSON.stringify(answer.body)})`, answer.status < 300, true);
	return answer.body;
}

const visit = (path) => page.goto(`${cluster.url}/console${path}`);
const button = (name) => page.getByRole("button", { name, exact: true });
const shows = (text, where = page) => where.getByText(text).first().waitFor();
const appears = (locator) => locator.waitFor({ timeout: 3000 }).then(() => true, () => false);

// startPeer starts an identity provider that knows one client secret. At /gone it is a receiver of events that has closed down.
async function startPeer() {
	const server = createServer(async (request, response) => {
		const url = `http://${request.headers.host}`;
		const basic = atob(request.headers.authorization?.split(" ")[1] ?? "");
		const isKnown = `${basic} ${await request.toArray()}`.includes("right-secret");
		const [status, body] = {
			"/.well-known/openid-configuration": [200, { issuer: url, authorization_endpoint: `${url}/authorize`, token_endpoint: `${url}/token`, jwks_uri: `${url}/keys` }],
			"/keys": [200, keys],
			"/token": isKnown ? [400, { error: "invalid_grant" }] : [401, { error: "invalid_client" }],
		}[request.url] ?? [410, {}];
		response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
	});
	const keys = await (await fetch(`${cluster.url}/.well-known/jwks.json`)).json();
	await once(server.listen(0, "127.0.0.1").unref(), "listening");
	return `127.0.0.1:${server.address().port}`;
}

// refusing does something that must make the browser ask, and chooses to stay.
const refusing = (leave) => Promise.all([page.waitForEvent("dialog").then((question) => question.dismiss()), leave()]);

const settingOf = async (wanted) => (await must("GET", "settings")).settings.find(({ name }) => name === wanted).value;

// lockOut confirms a value that locks the console, does the work, and then runs the command that the console's question has named.
async function lockOut(name, value, work) {
	const before = await settingOf(name);
	await visit(`/settings?open=${name}`);
	await page.getByLabel("Value").fill(value);
	await warnedOfLoss(page, `“keystone settings set ${name}=${before}” on a node's machine`);
	expect("the setting before the confirmation", await settingOf(name), before);

	try {
		await button("Save").click();
		await page.getByRole("dialog").waitFor({ state: "detached" });
		await work();
	} finally {
		await promisify(execFile)(resolve(keystone), ["settings", "set", `${name}=${before}`], { cwd: cluster.folder, timeout: longestWait });
	}
}

const steps = {
	async "a list of hosts must keep the console and the public URL open"() {
		await visit("/settings?open=ALLOWED_HOSTS");
		await page.getByLabel("Value").fill("auth.example.com");
		await button("Save").click();
		await shows("Must include the host name by which you are connected");

		const settings = { ALLOWED_HOSTS: "auth.example.com", KEYSTONE_PUBLIC_URL: "https://auth.example.com" };
		for (const [method, path, body] of [["POST", "configuration", { configuration: { settings } }], ["POST", "settings/preview", { settings }], ["PATCH", "settings", { settings }]]) {
			expect(`a refusal at ${path}`, JSON.stringify((await ask(method, path, body)).body).includes("by which you are connected"), true);
		}

		await page.getByLabel("Value").fill(new URL(cluster.url).hostname);
		await button("Save").click();
		await page.getByRole("dialog").waitFor({ state: "detached" });
		await visit("/settings?open=KEYSTONE_PUBLIC_URL");
		await page.getByLabel("Value").fill("https://auth.example.com");
		await button("Preview").click();
		await shows("Add the name to ALLOWED_HOSTS first");
		await must("PATCH", "settings", { settings: { ALLOWED_HOSTS: null } });
		await button("Cancel").click();
	},

	async "a provider goes live after a failed test only by a button of its own"() {
		const { id } = await must("POST", "providers", { kind: "oidc", name: "acme", title: "Acme", issuer: `http://${peer}`, client_id: "keystone", client_secret: "right-secret" });
		await visit(`/providers?open=${id}`);
		for (const secret of ["wrong-secret", "wrong-again", "wrong-again"]) {
			await page.getByLabel("Client secret").fill("");
			await button("Save anyway").waitFor({ state: "detached" });
			await page.getByLabel("Client secret").fill(secret);
			await button("Save").click();
			await button("Save anyway").waitFor();
		}
		expect("the stored secret works", (await must("POST", `providers/test?provider=${id}`, { kind: "oidc" })).works, true);
		await examine(page, "failed test of a provider");
		await button("Save anyway").click();
		await page.getByRole("dialog").waitFor({ state: "detached" });

		await must("PATCH", `providers/${id}`, { enabled: false });
		await visit(`/providers?open=${id}`);
		await button("Turn on").click();
		await button("Turn on anyway").waitFor();
		expect("enabled", (await must("GET", `providers/${id}`)).enabled, false);
		await button("Turn on anyway").click();
		await button("Turn off").waitFor();
	},

	async "a new server of a directory is tested"() {
		const { id } = await must("POST", "providers", { kind: "ldap", title: "Office", addresses: [`ldaps://${peer}`], client_id: "cn=keystone", client_secret: "a password", base_dn: "dc=example" });
		await visit(`/providers?open=${id}`);
		await page.getByLabel("Servers").fill(`ldaps://${new URL(cluster.url).host}`); // neither is a directory
		await button("Save").click();
		await shows("the provider's test failed");
		await button("Cancel").click();
		await must("DELETE", `providers/${id}`);
	},

	async "a webhook says why it gets no events"() {
		const gone = await must("POST", "webhooks", { title: "Gone", url: `http://${peer}/gone` });
		const plain = await must("POST", "webhooks", { title: "Without TLS", url: `https://${peer}/events` });
		await must("POST", "roles", { name: "eventful" });
		await until("the webhook is paused", async () => (await must("GET", `webhooks/${gone.id}`)).state === "paused");
		await until("the cause is known", async () => (await must("GET", `webhooks/${plain.id}`)).failing_cause);
		const { findings } = await must("GET", "doctor");
		expect("a finding", findings.find(({ code }) => code === "webhook_failing")?.subjects.includes(gone.id), true);

		await visit("/webhooks");
		await shows((await must("GET", `webhooks/${plain.id}`)).failing_cause);
		await shows("status 410 (Gone)");
		await examine(page, "failing webhooks");
		await visit(`/webhooks?open=${gone.id}`);
		await page.getByText("Send events again").click();
		await button("Resume and send again").waitFor();
		for (const { id } of [gone, plain]) {
			await must("DELETE", `webhooks/${id}`);
		}
	},

	async "a failed backup shows its cause"() {
		const recipients = ["age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"];
		const folder = join(cluster.folder, "unmounted");
		await mkdir(folder);
		await must("PATCH", "infrastructure", { backups: { folder, recipients } });
		await rename(folder, join(cluster.folder, "elsewhere"));
		await must("PATCH", "infrastructure", { backups: { folder, recipients, keep: 3 } }); // a change makes the nodes look at once
		await until("the backup has failed", async () => (await must("GET", "backup/status")).failures);
		await visit("/backups");
		await shows(/Automatic backups are failing on the node .*unmounted/);
		await must("PATCH", "infrastructure", { backups: null });
	},

	async "an empty file keeps the logo"() {
		const logo = btoa('<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 8 8"><circle cx="4" cy="4" r="4"/></svg>');
		await must("PUT", "look", { logo });
		await visit("/settings?tab=branding");
		await page.getByLabel("Logo").setInputFiles({ name: "logo.png", mimeType: "image/png", buffer: Buffer.alloc(0) });
		await shows("The file is empty");
		await button("Save").click();
		await shows("Nothing was saved");
		expect("the logo", (await must("GET", "look")).logo, logo);
		await button("Remove the file").click();
	},

	async "a name must fit into a path, but a stored one opens"() {
		for (const [path, body] of [["clients", { client_id: "..", name: "Dots" }], ["roles", { name: "." }], ["groups", { name: ".." }], ["scopes", { name: ".." }]]) {
			expect(`the status of ${path}`, (await ask("POST", path, body)).status, 422);
		}

		const client = { id: randomUUID(), client_id: "..", name: "Dots", client_type: "public", client_secret_hash: "", is_active: true, is_trusted: false };
		await must("POST", "import", { source: "former", after: "", cursor: "1", on_conflict: "fail", clients: [client] });
		await visit("/clients");
		await page.getByRole("link", { name: /^Dots/ }).click();
		await page.getByRole("heading", { level: 1, name: "Dots" }).waitFor();
	},

	async "the preview of an import asks before it drops choices"() {
		await visit("/users");
		await go(page, "People", "Imports");
		await page.getByLabel("File", { exact: true }).setInputFiles({ name: "staff.csv", mimeType: "text/csv", buffer: Buffer.from("username,Desk\nmira,7\n") });
		await page.getByLabel("Desk", { exact: true }).selectOption("attributes.desk");
		await refusing(() => go(page, "Applications"));
		await refusing(() => page.evaluate(() => history.back()));
		await refusing(() => page.getByLabel("File", { exact: true }).click());
		expect("the choice", await page.getByLabel("Desk", { exact: true }).inputValue(), "attributes.desk");

		await button("Import").click();
		await shows("The file was imported");
		await go(page, "Applications"); // Playwright would decline a question
		await page.getByRole("heading", { level: 1, name: /^Applications/ }).waitFor();
	},

	async "the next file keeps the choices for the columns that it has"() {
		const choose = (name, text) => page.getByLabel("File", { exact: true }).setInputFiles({ name, mimeType: "text/csv", buffer: Buffer.from(text) });
		await visit("/imports");
		await choose("rooms.csv", "username,Floor,Room\nnoor,2,7\n");
		await page.getByLabel("Floor", { exact: true }).selectOption("attributes.floor");
		await page.getByLabel("Room", { exact: true }).selectOption("attributes.room");
		await button("Import").click();
		await shows("The file was imported");

		await choose("floors.csv", "username,Floor\nomar,3\n");
		await until("the choice is kept", async () => (await page.getByLabel("Floor", { exact: true }).inputValue()) === "attributes.floor");
		await button("Import").click();
		await shows("The file was imported");
	},

	async "an interrupted save says how far it has come"() {
		await must("PUT", "look", { logo: btoa('<svg xmlns="http://www.w3.org/2000/svg"/>') });
		await visit("/settings?tab=branding");
		await page.getByLabel("Name of your organization").fill("Harbor Works");
		await button("Remove the logo").click();

		const notStarted = { status: 503, json: { error: "temporarily_unavailable", error_description: "No leader.", rule: "not_started" } };
		for (const [answer, outcome] of [[notStarted, "A part of your change was saved"], [{ status: 504, body: "" }, "Keystone has not confirmed your change"]]) {
			await page.route("**/admin/settings", (route) => (route.request().method() === "PATCH" ? route.fulfill(answer) : route.continue()));
			await button("Save").click();
			await shows(outcome);
			await page.unrouteAll();
		}
		await button("Save").click();
		await shows("Saved. People");
	},

	async "a save that an outage refuses has one verdict"() {
		const { id } = await must("POST", "groups", { name: "Day shift" });
		await visit(`/groups?open=${id}&tab=settings`);
		await page.getByLabel("Description").fill("Works early");

		const refusals = [
			["The cluster has no leader at the moment. Nothing was changed: try again in a moment.", undefined, ""],
			["The change could not be confirmed in time, but it may still have been made.", undefined, ""],
			["This node cannot reach the leader.", "not_started", "Nothing was saved. "],
		];
		for (const [error_description, rule, verdict] of refusals) {
			const answer = { status: 503, json: { error: "temporarily_unavailable", error_description, rule } };
			await page.route("**/admin/groups/*", (route) => (route.request().method() === "PATCH" ? route.fulfill(answer) : route.continue()));
			await button("Save").click();
			const message = page.getByRole("alert").filter({ hasText: error_description });
			expect("the message", await message.textContent(), verdict + error_description);
			await page.unrouteAll();
		}
	},

	async "a save that waits during an outage is not confirmed yet"() {
		const { id } = await must("POST", "groups", { name: "Late shift" });
		await visit(`/groups?open=${id}&tab=settings`);
		await page.getByLabel("Description").fill("Works at dusk");

		let endOutage;
		const outageOver = new Promise((end) => (endOutage = end));
		await page.route("**/admin/groups/*", (route) => (route.request().method() === "GET" ? route.abort() : outageOver.then(() => route.continue())));
		await until("the screen has noticed the outage", async () => {
			await must("POST", "roles", { name: `event-${randomUUID()}` }); // an event makes the screen read again
			return appears(page.getByText("What you see may be out of date"));
		});
		await button("Save").click();
		await shows("Not confirmed yet");
		endOutage();
		await shows(/^Saved\./);
	},

	async "a new public URL asks first, and says how to undo it"() {
		await lockOut("KEYSTONE_PUBLIC_URL", `http://${peer}`, async () => {
			const answer = await fetch(`${cluster.url}/console`, { redirect: "manual", signal: AbortSignal.timeout(longestWait) });
			expect("where the console has moved", new URL(answer.headers.get("Location"), cluster.url).host, peer);
		});
		await visit("/users");
		await page.getByRole("heading", { name: /^People/ }).waitFor();
	},

	async "a rate limit that is too low asks first, and the console explains the refusals"() {
		const explanation = page.getByRole("alert").filter({ hasText: "Too many requests" }).filter({ hasText: "keystone settings set RATE_LIMIT_API" });
		await lockOut("RATE_LIMIT_API", "1/hour", async () => {
			await until("the console is refused", async () => {
				await visit("/users");
				return appears(explanation);
			});
		});
		await explanation.waitFor({ state: "detached" });
		await page.getByRole("heading", { name: /^People/ }).waitFor();

		const limited = { status: 429, json: { error: "rate_limit_exceeded", error_description: "Too many requests: the limit is 10/hour.", retry_after: 3600 } };
		await page.route("**/session/token", (route) => route.fulfill(limited));
		await page.reload();
		await shows("The console can't open at the moment", explanation);
	},

	async "the list of API keys leads to a key's owner"() {
		await must("POST", "scopes", { name: "read:reports" });
		await must("POST", "clients", { client_id: "nightly", name: "Nightly", scopes: ["read:reports"], grant_types: ["client_credentials"] });
		await must("POST", "clients/nightly/api-keys", { name: "Report script", scopes: ["read:reports"] });
		await visit("/api-keys");
		await page.getByRole("link", { name: "nightly" }).click();
		await page.getByRole("heading", { level: 1, name: "Nightly" }).waitFor();
		await shows("Report script");

		await page.setViewportSize({ width: 390, height: 800 });
		await visit("/access-report?scope=read:reports");
		await page.getByRole("row").filter({ hasText: "Report script" }).getByText(/^Until /).waitFor();
		await examine(page, "access report on a phone");
	},

	async "without a majority, the console says so, also after a reload, and what was not saved"() {
		const { id } = await must("POST", "groups", { name: "Night shift" });
		await visit(`/groups?open=${id}&tab=settings`);
		await page.getByLabel("Description").fill("Works late");
		const reloaded = await page.context().newPage();

		for (const { pid } of cluster.nodes.slice(1)) {
			process.kill(pid, "SIGKILL");
		}
		await shows("What you see may be out of date");
		await until("the node has noticed", async () => (await ask("GET", "groups")).body.rule === "not_started");
		await button("Save").click();
		await shows(/^Nothing was saved\. This node cannot reach the leader/);
		await examine(page, "save without a majority");

		await reloaded.goto(`${cluster.url}/console/users`);
		await shows("More than half of the nodes may be down", reloaded);
		await photograph(reloaded, "reload without a majority");

		cluster.revive();
		await reloaded.getByRole("heading", { name: /^People/ }).waitFor();
		await reloaded.close();
		await page.getByText("What you see may be out of date").waitFor({ state: "detached" });
		expect("the description", (await must("GET", `groups/${id}`)).description ?? "", "");
		await button("Save").click();
		await shows(/^Saved\./);
	},
};

async function prepare() {
	browser = await launch({ backForwardCache: true });
	cluster = await startEmpty(keystone);
	peer = await startPeer();
	page = await openConsole(browser, cluster);
	page.quiet = true; // each step has refusals, which are on the browser's console
	page.context().setDefaultTimeout(longestWait);
}

async function run(step) {
	cluster.admin.token = await logIn(cluster, cluster.admin.username, cluster.admin.password);
	await step();
}

try {
	await within(longestStep, prepare());
	for (const [name, step] of Object.entries(steps).filter(([name]) => name.includes(only))) {
		try {
			await within(longestStep, run(step));
			console.log(`ok: ${name}`);
		} catch (error) {
			report(name, error.message);
			await photograph(page, `failed ${name}`);
		}

		const fresh = await page.context().newPage(); // a step may leave an unsaved form
		fresh.on("pageerror", (error) => report(fresh.url(), error.message));
		await within(longestWait, page.close());
		page = fresh;
	}
} catch (error) {
	report("mishaps", error.message);
} finally {
	await within(longestWait, Promise.all([browser?.close(), cluster?.stop()])).catch((error) => report("stopping", error.message));
}
conclude();
process.exit(); // work that has run out of time may still be waiting
