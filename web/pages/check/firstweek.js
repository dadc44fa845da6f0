// An administrator's first week, in Chromium: people come from a spreadsheet, get into groups, and only some of them into an application.
// Usage: node firstweek.js KEYSTONE

import { createHash, randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { card, conclude, confirm, examine, expect, go, launch, openConsole, openFold, openTab, phone, photograph, report, save, signIn, wide } from "./browser.js";
import { password } from "./cluster.js";
import { asClient, serve, traffic } from "./serve.js";

const firstNames = ["Ada", "Bruno", "Clara", "David", "Elif", "Farid", "Greta", "Hugo", "Inès", "Jürgen"];
const lastNames = ["Okafor", "Keller", "Nowak"];
const people = lastNames.flatMap((last) => firstNames.map((first) => ({ first, last, username: `${first}.${last}`.toLowerCase() })));

// The file as Excel saves it where the comma is a decimal sign. Every third person has no address, and one row is wrong.
const spreadsheet = [
	"\ufeffUsername;First Name;Last Name;E-Mail;Policy",
	...people.map(({ first, last, username }, i) => `${username};${first};${last};${i % 3 === 2 ? "" : `person${i}@example.com`};readonly`),
	"no body;No;Body;not an address;",
].join("\r\n");

const browser = await launch();
const cluster = await serve(process.argv[2]).catch(async (error) => {
	await browser.close();
	throw error;
});
const application = createServer((_, answer) => answer.end("Wiki")).listen(cluster.sparePort, "127.0.0.1");
const wiki = { client_id: "wiki", redirect_uri: `http://127.0.0.1:${cluster.sparePort}/callback` };

let page; // of the administrator
const links = {};
let token; // of Ada, for the wiki
let request; // on the page that has refused Bruno

// look examines a page at both widths.
async function look(name, at = page) {
	for (const viewport of [phone, wide]) {
		await at.setViewportSize(viewport);
		await examine(at, name);
	}
}

// arrive has somebody choose a password by their link, and go to the wiki.
async function arrive(username) {
	const visitor = await browser.newPage({ viewport: wide });
	expect("where the link leads", new URL(links[username]).origin, cluster.url);
	await visitor.goto(links[username]);
	await visitor.fill("#password", password);
	await visitor.click("#setup-submit");
	await visitor.locator("#done-login").waitFor().catch(async () => {
		throw new Error(`the link ends with: ${await visitor.locator("main").innerText()}`);
	});
	const verifier = randomBytes(32).toString("base64url");
	const challenge = createHash("sha256").update(verifier).digest("base64url");
	const query = { ...wiki, response_type: "code", scope: "openid profile groups", state: "1", code_challenge: challenge, code_challenge_method: "S256" };
	await visitor.goto(`${cluster.url}/oauth2/authorize?${new URLSearchParams(query)}`);
	await signIn(visitor, username, password);
	return { visitor, verifier };
}

// introspect asks every node about Ada's token.
const introspect = () => Promise.all(cluster.nodes.map(async (node) => (await asClient(`${node.http}/oauth2/introspect`, wiki, { token })).json()));

const steps = {
	async "see what to do next"() {
		page = await openConsole(browser, cluster);
		await page.getByText(/^Show \d+ more/).click();
		await card(page, "What to do next").getByText("Anybody who reaches Keystone can create an account").waitFor();
		await look("next steps");
		await page.getByRole("link", { name: "Import people" }).click();
	},

	async "import 30 people from a spreadsheet"() {
		const czech = Buffer.from("username,last_name\nantonin,Dvo\xf8\xe1k\n", "latin1");
		page.quiet = true; // the file is refused until its encoding is chosen
		await page.getByLabel("File", { exact: true }).setInputFiles({ name: "czech.csv", mimeType: "text/csv", buffer: czech });
		await page.getByLabel("The file's encoding").selectOption({ label: "antonin,Dvořák · windows-1250 (Central Europe)" });
		await page.getByRole("cell", { name: "Dvořák" }).waitFor();
		page.quiet = false;
		await page.getByLabel("File", { exact: true }).setInputFiles({ name: "staff.csv", mimeType: "text/csv", buffer: Buffer.from(spreadsheet) });
		await page.getByText("30 new, 1 refused").waitFor();
		await page.getByText("Line 32").waitFor();
		await page.getByLabel("Policy", { exact: true }).selectOption("attributes.policy");
		await page.getByRole("cell", { name: "Jürgen Okafor" }).waitFor();
		await look("import preview");
		await page.getByRole("button", { name: "Import", exact: true }).click();
		await page.getByText("The file was imported").waitFor();
		await go(page, "People");
		await page.getByRole("heading", { name: "People 31" }).waitFor();
	},

	async "invite one on her page, and two from the list"() {
		await page.getByRole("searchbox").fill("okafor");
		await page.getByRole("heading", { name: "People 10" }).waitFor();
		await page.getByLabel("Select Bruno Okafor").check();
		await page.getByLabel("Select Clara Okafor").check();
		await confirm(page, "Invite", (question) => question.getByText("no mail server is set up").waitFor());
		const rows = await page.getByRole("figure", { name: "2 links" }).locator("pre").textContent();
		Object.assign(links, Object.fromEntries(rows.split("\n").map((row) => row.split("\t"))));
		await look("invitations");
		await page.getByRole("link", { name: /Ada Okafor/ }).click();
		await openTab(page, "Credentials");
		await confirm(page, "Create a link to choose a password");
		await page.getByRole("button", { name: "Copy link" }).click();
		links["ada.okafor"] = await page.evaluate(() => navigator.clipboard.readText());
		await look("invitation");
		await page.emulateMedia({ media: "print" });
		expect("what is printed", await page.getByRole("heading", { level: 1 }).textContent(), "Set up your account");
		expect("the shapes of its QR code", await page.getByRole("img", { name: "QR code" }).locator("path").count(), 2);
		await photograph(page, "printed invitation");
		await page.emulateMedia({ media: null });
	},

	async "invite the rest of the spreadsheet at once"() {
		await go(page, "People", "Imports");
		await confirm(page, "Invite the imported people");
		await page.getByRole("figure", { name: "27 links" }).waitFor();
		await look("imported invitations");
	},

	async "make two groups, one inside the other"() {
		for (const [name, parent] of [["Engineering"], ["開発部 Backend", "Engineering"]]) {
			await go(page, "Groups and roles");
			await page.getByRole("button", { name: "New group" }).first().click();
			await page.getByRole("dialog").getByLabel("Name").fill(name);
			if (parent) {
				await page.getByRole("checkbox", { name: parent, exact: true }).check();
			}
			await page.getByRole("button", { name: "Create group" }).click();
			await page.getByRole("heading", { name }).waitFor();
		}
		await confirm(page, "Add people", async (question) => {
			await question.getByLabel("Search people").fill("okafor");
			await question.getByLabel("Ada Okafor").check();
			await question.getByLabel("Clara Okafor").check();
			await look("add members");
		});
		await page.getByText("2 people added").waitFor();
	},

	async "limit an application to the outer group, and give it a claim"() {
		await go(page, "Applications");
		await page.getByRole("button", { name: "New application" }).click();
		await page.getByRole("button", { name: /^Web or mobile app/ }).click();
		await page.getByRole("button", { name: /^Web application/ }).click();
		await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("Wiki");
		await page.getByLabel("Redirect URIs").fill(wiki.redirect_uri);
		await page.getByLabel("Only some groups or roles").check();
		await page.getByRole("button", { name: "Create application" }).click();
		await page.getByText("Choose at least one group or role").waitFor();
		await page.getByRole("checkbox", { name: "Engineering" }).check();
		await look("new application");
		await page.getByRole("button", { name: "Create application" }).click();
		wiki.client_secret = await page.getByLabel("Client secret", { exact: true }).textContent();
		await page.getByRole("button", { name: "Done" }).click();
		await page.getByRole("link", { name: /^Wiki/ }).click();
		await openTab(page, "Settings");
		const claims = await openFold(page, "Claims");
		await page.getByRole("button", { name: "Add a claim" }).click();
		await claims.getByLabel("Name", { exact: true }).fill("policy");
		await page.getByLabel("Source", { exact: true }).fill("attributes.policy");
		await page.getByRole("button", { name: "Add a value for a group or role" }).click();
		await page.getByLabel("Group", { exact: true }).fill("Engineering");
		await page.getByLabel("Value", { exact: true }).fill("readwrite");
		await page.getByLabel("Type").selectOption("list");
		await save(claims);
		await look("claims");
	},

	async "Ada is admitted"() {
		const { visitor, verifier } = await arrive("ada.okafor");
		const code = new URL(visitor.url()).searchParams.get("code");
		const answer = await asClient(`${cluster.url}/oauth2/token`, wiki, { grant_type: "authorization_code", code, redirect_uri: wiki.redirect_uri, code_verifier: verifier });
		token = (await answer.json()).access_token;
		expect("her token on each node", (await introspect()).map(({ active, policy }) => `${active} ${policy}`).join("; "), Array(3).fill("true readwrite,readonly").join("; "));
		await visitor.close();
	},

	async "Bruno is refused"() {
		const { visitor } = await arrive("bruno.okafor");
		await visitor.locator("#denied").waitFor();
		expect("where he is", new URL(visitor.url()).origin, cluster.url);
		request = (await visitor.locator("#error-request").textContent()).trim().split(/\s/).at(-1);
		await look("refused", visitor);
		await visitor.close();
	},

	async "find out why, by the request on his page"() {
		await go(page, "Activity");
		await page.getByRole("searchbox").fill(request);
		await page.getByRole("link", { name: /bruno\.okafor could not sign in to wiki ?\. The person has none of the roles or groups/ }).click();
		await page.getByRole("link", { name: "Explain this person's access" }).click();
		await card(page, "Why was this refused?").getByText("bruno.okafor can't use wiki.").waitFor();
		await card(page, "Why was this refused?").getByText("Not allowed here: The application allows only certain roles and groups, and the user has none").waitFor();
		await openTab(page, "Access");
		await card(page, "People with access").getByRole("link", { name: "Ada Okafor" }).click();
		await card(page, "Why was this refused?").getByText("開発部 Backend → Engineering").waitFor();
		await page.getByRole("figure", { name: "Access token" }).getByText("readwrite").waitFor();
		await look("explain");
		await openTab(page, "Access");
		const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Download as CSV" }).click()]);
		const listed = await readFile(await download.path(), "utf8");
		expect("the report", people.map(({ username }) => username).filter((name) => listed.includes(name)).join(), "ada.okafor,clara.okafor");
	},

	async "remove Ada from her group, and no node takes her token"() {
		await go(page, "Groups and roles");
		await page.getByRole("link", { name: "開発部 Backend" }).click();
		await page.getByLabel("Select Ada Okafor").check();
		await confirm(page, "Remove from the group");
		await page.getByText("1 person removed. All nodes of this cluster have confirmed the change").waitFor();
		expect("her token on each node", (await introspect()).map(({ active }) => active).join(), "false,false,false");
		await look("member removed");
	},
};

let endTraffic;
let step = "start the traffic";
try {
	endTraffic = await traffic(cluster);
	for (step of Object.keys(steps)) {
		await steps[step]();
		console.log(`ok: ${step}`);
	}
	expect("the statuses that the traffic got", Object.keys(await endTraffic()).join(), "200");
} catch (error) {
	report(step, error.message);
	for (const [i, context] of browser.contexts().entries()) {
		await photograph(context.pages()[0], `failed ${i}`);
	}
} finally {
	await endTraffic?.();
	await browser.close();
	application.close();
	await cluster.stop();
}
conclude();
