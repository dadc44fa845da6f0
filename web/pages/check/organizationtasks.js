// Tasks of console.js about organizations.

import { card, confirm, examine, expect, go, openTab, save } from "./browser.js";
import { logIn, password } from "./cluster.js";

export const organizationTasks = ({ cluster, open, read, create }) => ({
	async "create an organization, move a person into it, appoint her, disable it, and delete it"() {
		const { id } = await create("users", { username: "kim", password });
		const page = await open({ path: "/organizations" });
		await page.getByRole("button", { name: "New organization" }).first().click();
		await page.getByLabel("Name", { exact: true }).fill("bolt");
		await page.getByLabel("Title", { exact: true }).fill("Bolt Ltd");
		await examine(page, "new organization");
		await page.getByRole("button", { name: "Create organization" }).click();
		await page.getByRole("heading", { name: "Bolt Ltd" }).waitFor();

		const move = async (to) => {
			await page.goto(`${cluster.url}/console/users?open=${id}&tab=access`);
			await confirm(page, "Move", async (question) => {
				await question.getByLabel("New organization").fill(to);
				if (!to) {
					await question.getByText("These credentials would stop working: 1 password").waitFor();
				}
			});
			await page.getByText(`kim now belongs to ${to || "no organization"}`).waitFor();
		};
		await move("bolt");
		await card(page, "Organization").getByRole("link", { name: "bolt" }).click();
		await page.getByRole("checkbox", { name: "kim" }).check();
		await save(page);
		await examine(page, "organization");
		expect("its administrators", (await read("/api/v1/admin/organizations/bolt")).admins.join(), "kim");

		await confirm(page, "Disable", (question) => question.getByText("1 person would no longer be able to sign in").waitFor());
		await page.getByText("Bolt Ltd is disabled. All nodes of this cluster have confirmed").waitFor();
		expect("her token", await logIn(cluster, "kim", password), undefined);
		await page.getByRole("link", { name: "Show its people" }).click();
		await page.getByRole("heading", { name: "People 1" }).waitFor();
		await page.getByText("Organization disabled").waitFor();
		await page.goBack();
		await confirm(page, "Enable");
		await page.getByText("Bolt Ltd is enabled").waitFor();
		await openTab(page, "History");
		await page.getByText("disabled the organization bolt").waitFor();

		await page.goto(`${cluster.url}/console/users?open=${id}&tab=access`);
		await page.getByRole("checkbox", { name: "org/bolt" }).uncheck();
		await page.getByRole("button", { name: "Save" }).click();
		await page.getByText("Nothing has changed").waitFor();
		await page.getByText("Keystone kept org/bolt").waitFor();
		expect("receipts", await page.getByText("Saved.").count(), 0);

		await move("");
		await page.getByRole("button", { name: "Create a link to choose a password" }).waitFor();
		await go(page, "People", "Organizations");
		await page.getByRole("link", { name: "bolt" }).click();
		await confirm(page, "Delete");
		await page.getByText("There are no organizations yet").waitFor();
		await page.context().close();
	},

	async "connect the directory of an organization, which sees only that organization's people"() {
		await create("organizations", { name: "crane" });
		const { id } = await create("users", { username: "lou", organization: "crane", without_password: true });
		const page = await open({ path: "/clients?new=1" });
		await page.getByRole("button", { name: /^SCIM directory/ }).click();
		await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("Crane directory");
		await page.getByLabel("Organization", { exact: true }).fill("crane");
		await page.getByRole("button", { name: "Create application" }).click();
		const value = (name) => page.getByRole("figure", { name }).locator("pre").textContent();
		const answer = await fetch(`${await value("SCIM address")}/Users`, { headers: { Authorization: `Bearer ${await value("bearer token")}` } });
		expect("whom it sees", (await answer.json()).Resources?.map((user) => user.id).join(), id);
		await page.getByRole("button", { name: "Done" }).click();
		await page.getByRole("link", { name: /^Crane directory/ }).click();
		await page.getByRole("link", { name: "crane", exact: true }).waitFor();
		await examine(page, "directory");
		await page.context().close();
	},
});
