// The first half hour with `keystone dev`, and then a list of more people than one request can change.
// Usage: node trial.js KEYSTONE

import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { card, conclude, confirm, examine, expect, launch, openConsole, phone, photograph, report, wide } from "./browser.js";
import { create, logIn, startEmpty } from "./cluster.js";

const program = resolve(process.argv[2]);
const browser = await launch();
let cluster;
let page;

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
		keystone("client create orders --kind service --audience https://orders.example");
		await visit("/clients?open=new&kind=web");
		await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("Shop");
		await page.getByLabel("Redirect URIs").fill("https://shop.example/callback");
		await page.getByRole("button", { name: "https://orders.example" }).click();
		await page.getByLabel("Everybody with an account").check();
		await look("registered APIs");
		await page.getByRole("button", { name: "Create application" }).click();
		await page.getByText("The application was created").waitFor();
		expect("its audiences", JSON.parse(keystone("client show shop --json")).audiences.join(), "https://orders.example");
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
