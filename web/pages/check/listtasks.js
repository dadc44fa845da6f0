// Tasks of console.js about lists, previews and settings.

import { confirm, examine, expect, phone, wide } from "./browser.js";

async function look(page, name) {
	for (const viewport of [phone, { ...wide, width: 1280 }]) {
		await page.setViewportSize(viewport);
		await examine(page, name);
	}
}

export const listTasks = ({ open, read, create }) => ({
	async "select all results on two pages, confirm their addresses, and see what they would lose"() {
		await create("groups", { name: "Seasonal Staff" });
		for (let i = 10; i < 33; i++) {
			await create("users", { username: `picker${i}`, email: `picker${i}@orchard.example`, without_password: true });
		}
		const page = await open({ path: "/users?search=picker" });
		await page.getByLabel("Any state").selectOption("No password");
		await page.getByLabel("Select all").check();
		await page.getByText("23 selected").waitFor();
		await confirm(page, "Mark email addresses as confirmed", (question) => question.getByText("Mark 23 addresses at orchard.example").waitFor());
		await page.getByText(/^Confirmed: .* 18 more/).waitFor();
		expect("confirmed addresses", (await read("/api/v1/admin/users?search=picker&is_verified=true")).total, 23);

		await page.getByLabel("Select all").check();
		await confirm(page, "Add to a group", (question) => question.getByRole("radio", { name: "Seasonal Staff" }).check());
		await page.getByText("23 people added").waitFor();
		await page.getByLabel("Select all").check();
		await page.getByRole("button", { name: "Disable" }).click();
		await page.getByText("23 people would no longer be able to sign in").waitFor();
		await look(page, "preview of a bulk action");
		await page.getByRole("button", { name: "Cancel" }).click();
		await confirm(page, "Remove from a group", async (question) => {
			await question.getByRole("radio", { name: "Seasonal Staff" }).check();
			await question.getByText("23 people would lose a role, a scope or a group").waitFor();
		});
		await page.getByText("23 people removed").waitFor();

		await page.goto(new URL("/console/audit?search=picker10", page.url()).href);
		for (const row of ["added picker10 to Seasonal Staff", "removed picker10 from Seasonal Staff", /changed the account picker10 ?: email confirmation/]) {
			await page.getByRole("link", { name: row }).waitFor();
		}
		await look(page, "audit rows");
		await page.context().close();
	},

	async "add six people to a group that refuses three, and see which and why"() {
		await create("organizations", { name: "vineyard" });
		await create("groups", { name: "org/vineyard/Harvest" });
		for (let i = 1; i <= 6; i++) {
			await create("users", { username: `reaper${i}`, without_password: true, organization: i % 2 ? undefined : "vineyard" });
		}
		const page = await open({ path: "/users?search=reaper" });
		await page.getByLabel("Select all").check();
		await page.getByText("6 selected").waitFor();
		page.quiet = true; // the browser logs each refusal
		await confirm(page, "Add to a group", (question) => question.getByRole("radio", { name: "org/vineyard/Harvest" }).check());
		await page.getByText("3 people added").waitFor();
		const failures = await page.getByText("3 of 6 failed:").locator("..").getByRole("listitem").allTextContents();
		expect("who failed", [...new Set(failures.join().match(/reaper\d/g))].toSorted().join(), "reaper1,reaper3,reaper5");
		expect("the reason is named", failures.every((line) => /: .*organization/.test(line)), true);
		expect("the members", (await read("/api/v1/admin/users?group=org/vineyard/Harvest")).total, 3);
		await look(page, "a bulk action that partly failed");
		await page.context().close();
	},

	async "find the setting for second factors, and see who would need one"() {
		const page = await open({ path: "/settings" });
		await page.getByLabel("Search settings").fill("second factor");
		await page.getByRole("link", { name: "Who needs a second factor" }).click();
		await page.getByLabel("Value").selectOption("Everybody");
		await page.getByRole("button", { name: "Save" }).click();
		await page.getByText(/The deadline for setting up a second factor would be .* would have to set one up/).waitFor();
		await look(page, "grace period");
		await page.getByLabel("Starting").selectOption("At once");
		await page.getByRole("button", { name: "Save" }).click();
		await page.getByText(/would be signed out .* This includes you/).waitFor();
		page.once("dialog", (question) => question.accept()); // the setting is not saved
		await page.getByRole("link", { name: "Show the people without a second factor" }).click();
		expect("the filter", await page.getByLabel("Any state").inputValue(), "no-second-factor");
		await page.context().close();
	},

	async "give a role a scope of Keystone that nobody has used yet"() {
		const page = await open({ path: "/roles?new=1" });
		await page.getByRole("dialog").getByLabel("Name").fill("key-watcher");
		await page.getByText("Administration of Keystone").click();
		await page.getByRole("checkbox", { name: "read:keys" }).check();
		await look(page, "scopes of Keystone");
		await page.getByRole("button", { name: "Create role" }).click();
		await page.getByRole("dialog").waitFor({ state: "detached" });
		expect("its scopes", (await read("/api/v1/admin/roles/key-watcher")).scopes.join(), "read:keys");
		await page.context().close();
	},
});
