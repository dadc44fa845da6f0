// An organization's administrator invites, corrects, resets and off-boards a colleague: on a phone, without JavaScript and without a mail server.
// Usage: node organization.js KEYSTONE

import { checkWidth, conclude, expect, launch, phone, photograph, report, signIn } from "./browser.js";
import { create, password } from "./cluster.js";
import { serve } from "./serve.js";

const browser = await launch();
const cluster = await serve(process.argv[2], { names: ["a"] }).catch(async (error) => {
	await browser.close();
	throw error;
});

const openPhone = () => browser.newPage({ viewport: phone, javaScriptEnabled: false });
const page = await openPhone();

async function patch(path, change) {
	const headers = { Authorization: `Bearer ${cluster.admin.token}`, "Content-Type": "application/json" };
	const answer = await fetch(`${cluster.url}/api/v1/admin/${path}`, { method: "PATCH", headers, body: JSON.stringify(change), signal: AbortSignal.timeout(30_000) });
	expect(`the status of the change of ${path}`, answer.status, 200);
}

async function invite(fields) {
	await page.click("#nav-people");
	await page.click("#people-invite");
	for (const [name, value] of Object.entries(fields)) {
		await page.fill(`#${name}`, value);
	}
	await look("invite");
	await page.click("#invite-submit");
	return page.locator("#slip-link").textContent();
}

async function expectEnded(link) {
	const stranger = await openPhone();
	await stranger.goto(link);
	await stranger.getByRole("heading", { name: "This link no longer works" }).waitFor();
	await stranger.close();
}

// Axe needs JavaScript, so check.js examines the samples of these pages.
async function look(name) {
	await checkWidth(page, name);
	await photograph(page, name);
}

async function choosePassword(link, chosen) {
	const colleague = await openPhone();
	await colleague.goto(link);
	await colleague.fill("#password", chosen);
	await colleague.click("#setup-submit");
	await colleague.locator("#done-login").waitFor();
	await colleague.close();
}

const steps = {
	async "set up two organizations"() {
		for (const [organization, username] of [["acme", "kim"], ["globex", "gina"]]) {
			await create(cluster, "organizations", { name: organization, title: `${organization.toUpperCase()} Ltd` });
			await create(cluster, "users", { username, password, organization });
		}
		await patch("organizations/acme", { admins: ["kim"] });
	},

	async "Kim invites Ana, and a reload leaves the link working"() {
		await page.goto(`${cluster.url}/account`);
		await signIn(page, "kim", password);
		await page.getByText("Your account belongs to ACME Ltd.").waitFor();
		const link = await invite({ first_name: "Ana", last_name: "Silva", username: "ana", email: "ana.silva@acme.example" });
		await look("link");
		await page.reload();
		await page.getByText("You have already sent this form").waitFor();
		await choosePassword(link, password);
	},

	async "Kim finds Ana, and nobody of Globex"() {
		await page.click("#nav-people");
		await look("people");
		expect("the people of Acme", await page.locator("#people li").count(), 2);
		await page.fill("#search", "silva");
		await page.click("#search-submit");
		await page.getByRole("link", { name: "Ana Silva" }).click();
		await look("person");
	},

	async "Kim sees the operator's correction and an end date, and corrects the name of a used account"() {
		await patch("users/ana", { last_name: "da Silva", expires_at: "2099-03-31T12:00:00Z" });
		await page.reload();
		await page.getByRole("heading", { name: "Ana da Silva" }).waitFor();
		await page.locator("#person-state").getByText(/End date: .*2099/).waitFor();
		expect("the buttons that delete a used account", await page.locator("#task-delete").count(), 0);
		await page.click("#task-correct");
		await page.fill("#first_name", "Anna");
		expect("the fields for the address of a used account", await page.locator("#email").count(), 0);
		await page.click("#task-submit");
		await page.getByRole("heading", { name: "Anna da Silva" }).waitFor();
		await look("person with an end date");
	},

	async "Kim makes a reset link"() {
		await page.click("#task-link");
		await page.click("#task-submit");
		await choosePassword(await page.locator("#slip-link").textContent(), `${password}-new`);
		await page.click("#person-back");
	},

	async "Kim off-boards Ana after a question, and goes back"() {
		await page.click("#task-offboard");
		await page.getByText("You can’t undo this.").waitFor();
		await look("question");
		await page.click("#task-submit");
		await page.getByText("The person is off-boarded.").waitFor();
		await page.goBack();
		await page.reload(); // the question is not asked again
		await page.locator("#task-enable").waitFor();
	},

	async "Kim corrects the address of an invitation, which ends its link, and then deletes the account"() {
		const mistyped = await invite({ first_name: "Ben", username: "ben", email: "ben@amce.example" });
		await page.click("#person-back");
		await page.click("#task-correct");
		await page.fill("#email", "ben@acme.example");
		await look("correction");
		await page.click("#task-submit");
		await page.locator("#person-state").getByText("ben@acme.example").waitFor();
		await expectEnded(mistyped);

		await page.click("#task-link");
		await page.click("#task-submit");
		const corrected = await page.locator("#slip-link").textContent();
		await page.click("#person-back");
		await page.click("#task-delete");
		await look("deletion");
		await page.click("#task-submit");
		await page.getByText("The account was deleted.").waitFor();
		expect("the people of Acme", await page.locator("#people li").count(), 2);
		await expectEnded(corrected);
	},

	async "the page for joining has the company's name, and the newcomer's name can be corrected"() {
		const { url } = await create(cluster, "invitations", { groups: ["org/acme"] });
		const newcomer = await openPhone();
		await newcomer.goto(url);
		expect("its title", await newcomer.getByRole("heading", { level: 1 }).textContent(), "Join ACME Ltd");
		for (const [name, value] of Object.entries({ first_name: "Cleo", last_name: "Mrtin", username: "cleo", password })) {
			await newcomer.fill(`#${name}`, value);
		}
		await checkWidth(newcomer, "join");
		await newcomer.click("#join-submit");
		await newcomer.locator("#welcome").waitFor();
		await newcomer.close();

		await patch("users/cleo", { last_name: "Martin" });
		await page.click("#nav-people");
		await page.getByRole("link", { name: "Cleo Martin" }).waitFor();
	},

	async "Kim creates and deletes a group"() {
		await page.click("#nav-groups");
		await page.fill("#name", "Sales");
		await look("groups");
		await page.click("#name-submit");
		await page.getByRole("heading", { name: "(Sales)" }).waitFor();
		await look("group");
		await page.click("#group-delete");
		await page.click("#task-submit");
		await page.getByText("The group was deleted.").waitFor();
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
	await cluster.stop();
}
conclude();
