// What administrators do on the pages of users and clients, and with several rows at once. console.js runs these tasks.

import { readFile } from "node:fs/promises";
import { confirm, examine, expect, fold, openFold, openTab, save, stopAccess, warnedOfLoss } from "./browser.js";
import { password } from "./cluster.js";

export const pageTasks = ({ open, read, create }) => ({
	async "give somebody an attribute and another confirmed address, and disable them"() {
		const page = await open({ path: "/users?search=greta" });
		await page.getByRole("link", { name: /Greta Holm/ }).click();
		await openTab(page, "Profile");
		await page.getByLabel("Email", { exact: true }).fill("holm@example.com");
		await page.getByLabel("The email address is confirmed").check();
		await page.getByRole("button", { name: "Add an attribute" }).click();
		await page.getByLabel("Attribute 1", { exact: true }).fill("policy");
		await page.getByLabel("Value 1").fill("readonly, audit");
		await save(page);
		await stopAccess(page, "Away for now", "Disable");
		await page.getByText("Greta Holm is disabled").waitFor();
		const [user] = (await read("/api/v1/admin/users?search=greta")).users;
		expect("her account", `${user.email} ${user.is_verified} ${user.attributes.policy} ${user.is_active}`, "holm@example.com true readonly, audit false");
		await page.getByRole("link", { name: "Back to people" }).click();
		expect("the search", await page.getByRole("searchbox").inputValue(), "greta");
		await page.context().close();
	},

	async "invite somebody without an address, whose account expires, and give them a temporary password instead"() {
		const page = await open({ path: "/users?new=1" });
		await page.getByLabel("Username").fill("intern");
		await page.getByRole("checkbox", { name: "Berlin office" }).check();
		await page.getByLabel("Account expiry date").fill("2099-01-31T17:00");
		await page.getByRole("button", { name: "Create person" }).click();
		await page.getByRole("img", { name: "QR code" }).waitFor();
		await examine(page, "invited");
		const intern = async () => (await read("/api/v1/admin/users?search=intern")).users[0];
		const invited = await intern();
		expect("the account", `${invited.no_password} ${invited.groups} ${Date.parse(invited.expires_at)}`, `true Berlin office ${Date.parse("2099-01-31T17:00")}`);
		await page.getByRole("button", { name: "Open intern" }).click();
		await openTab(page, "Credentials");
		await confirm(page, "Withdraw the link");
		await page.getByText("The link no longer works").waitFor();
		await confirm(page, "Set a password");
		await page.getByText("is shown only now").waitFor();
		await page.getByRole("region", { name: "Rules" }).getByRole("checkbox", { checked: true }).waitFor(); // the form has followed the reset
		await page.getByLabel("Account expiry date").fill("");
		await save(page);
		const changed = await intern();
		expect("afterwards", `${changed.must_change_password} ${changed.expires_at} ${changed.setup_link_expires_at}`, "true undefined undefined");
		await page.context().close();
	},

	async "stop a leaver on a date, and then for good"() {
		const { id } = await create("users", { username: "leaver", groups: ["Berlin office"], without_password: true });
		const page = await open({ path: `/users?open=${id}` });
		await stopAccess(page, "Leaves on a date", "Set the expiry date", (question) => question.getByLabel("Access ends").fill("2099-03-31T18:00"));
		await page.getByText("The account of leaver expires on").waitFor();
		expect("the end", Date.parse((await read(`/api/v1/admin/users/${id}`)).expires_at), Date.parse("2099-03-31T18:00"));
		await stopAccess(page, "Has left", "Off-board", (question) => question.getByText("Berlin office").waitFor());
		await page.getByText("leaver is off-boarded").waitFor();
		const user = await read(`/api/v1/admin/users/${id}`);
		expect("the account", `${user.is_active} ${user.groups.length}`, "false 0");
		await page.context().close();
	},

	async "give a group a role, which its new members then have"() {
		const page = await open({ path: "/groups?open=Berlin office&tab=roles" });
		await page.getByRole("checkbox", { name: "accountant" }).check();
		await save(page);
		await page.getByRole("link", { name: "People", exact: true }).click();
		await page.getByLabel("Select Lena Fischer").check();
		await confirm(page, "Add to a group", (question) => question.getByRole("radio", { name: "Customer care" }).check());
		await page.getByText("1 person added").waitFor();
		expect("her roles", (await read("/api/v1/admin/users?search=lena")).users[0].effective_roles.toSorted().join(), "accountant,shop-agent,user");
		await page.context().close();
	},

	async "give several people a role that is not among the first hundred"() {
		for (let i = 100; i <= 200; i++) {
			await create("roles", { name: `team-${i}` });
		}
		const page = await open({ path: "/users" });
		await page.getByLabel("Select Mateo Vidal").check();
		await page.getByLabel("Select Nora Petrov").check();
		await confirm(page, "Add a role", async (question) => {
			await question.getByLabel("Search roles").fill("team-200");
			await question.getByRole("radio", { name: "team-200" }).check();
			await examine(page, "bulk");
		});
		await page.getByText("Role added: Mateo Vidal and Nora Petrov").waitFor();
		const { users } = await read("/api/v1/admin/users?role=team-200");
		expect("who has it", users.map((user) => `${user.username} ${user.roles.toSorted()}`).join("; "), "nora team-200,user; mateo team-200,user");
		await page.getByLabel("Any role").fill("team-200");
		await page.getByLabel("Any role").press("Enter");
		await page.getByRole("heading", { name: "People 2" }).waitFor();

		await page.goto(new URL("/console/roles?search=team-20", page.url()).href);
		page.quiet = true; // the refusal is on the browser's console
		await page.getByLabel("Select all").check();
		await confirm(page, "Delete");
		await page.getByText("1 of 1 failed").waitFor();
		await page.context().close();
	},

	async "let an old application do without PKCE, and sign in on devices"() {
		const page = await open({ path: "/clients?open=calendar&tab=sign-in" });
		await page.getByLabel("Require PKCE").uncheck();
		await page.getByLabel("Device code").check();
		await save(fold(page, "Sign-in options"));
		await openTab(page, "Access");
		const scopes = await openFold(page, "Scopes and audiences");
		await page.getByRole("group", { name: "Scopes that the application can request" }).getByLabel("read:orders").check();
		await save(scopes);
		const client = await read("/api/v1/admin/clients/calendar");
		expect("the client", `${client.require_pkce} ${client.grant_types} ${client.requestable_scopes}`, "false authorization_code,urn:ietf:params:oauth:grant-type:device_code read:orders");
		await page.context().close();
	},

	async "require a second factor for an application that somebody else limits at the same time"() {
		const [first, second] = [await open({ path: "/clients?open=calendar&tab=access" }), await open({ path: "/clients?open=calendar&tab=access" })];
		second.quiet = true; // the refusal is on the browser's console
		await second.getByLabel("People need a second factor").check();
		await first.getByLabel("Only some groups or roles").check();
		await first.getByRole("checkbox", { name: "Customer care" }).check();
		await warnedOfLoss(first, "would no longer be able to use");
		await save(first);
		await warnedOfLoss(second, "would have to set up a second factor");
		await second.getByRole("button", { name: "Save" }).click();
		await second.getByText("Allowed groups: Customer care").waitFor();
		await save(second);
		const client = await read("/api/v1/admin/clients/calendar");
		expect("both changes", `${client.allowed_groups} ${client.second_factor}`, "Customer care true");
		await first.context().close();
		await second.context().close();
	},

	async "confirm that a group loses a role while somebody else changes its description"() {
		await create("groups", { name: "Night shift", roles: ["accountant"] });
		await create("users", { username: "owl", groups: ["Night shift"], password });
		const [first, second] = [await open({ path: "/groups?open=Night shift&tab=roles" }), await open({ path: "/groups?open=Night shift&tab=settings" })];
		first.quiet = true; // the refusal of the old version is on the browser's console
		await first.getByRole("checkbox", { name: "accountant" }).uncheck();
		await warnedOfLoss(first, "1 person would lose");
		await examine(first, "warning of a loss");
		await second.getByLabel("Description").fill("Works late");
		await save(second);
		await save(first);
		const group = await read("/api/v1/admin/groups/Night shift");
		expect("both changes", `${group.roles.length} ${group.description}`, "0 Works late");
		await first.context().close();
		await second.context().close();
	},

	async "give a membership an end, which the form shows the next time"() {
		const { id } = await create("users", { username: "temp", groups: ["Berlin office"], password });
		const page = await open({ path: `/users?open=${id}&tab=access` });
		await confirm(page, "Set an end date", async (question) => {
			await question.getByLabel("Membership").selectOption("Group Berlin office");
			await question.getByLabel("End date", { exact: true }).fill("2130-06-30T17:00");
		});
		await page.getByText("granted by an administrator or manager, until Jun 30, 2130").waitFor();
		await page.getByRole("button", { name: "Set an end date" }).click();
		const question = page.getByRole("group", { name: "Set an end date" });
		for (const [membership, end] of [["Role user", ""], ["Group Berlin office", "2130-06-30T17:00"]]) {
			await question.getByLabel("Membership").selectOption(membership);
			expect(`the end of ${membership}`, await question.getByLabel("End date", { exact: true }).inputValue(), end);
		}
		await examine(page, "end of a membership");
		await page.context().close();
	},

	async "map roles for a directory, whose group names have commas"() {
		const page = await open({ path: "/providers?new=1" });
		await page.getByLabel("Provider", { exact: true }).selectOption("ldap");
		await page.getByLabel("Servers").fill(`ldaps://${new URL(page.url()).host}`); // no directory, so the test fails
		await page.getByLabel("Search account").fill("cn=keystone,dc=example,dc=org");
		await page.getByLabel("Bind password").fill("a password");
		await page.getByLabel("Base DN", { exact: true }).fill("dc=example,dc=org");
		await page.getByLabel("Roles for groups").fill("shop-agent=cn=helpdesk,dc=example,dc=org");
		await page.getByRole("button", { name: "Add provider" }).click();
		await page.getByText("the provider's test failed").waitFor();
		await page.getByRole("button", { name: "Add it turned off" }).click();
		await page.getByRole("button", { name: "Turn on" }).waitFor();
		expect("the roles", (await read("/api/v1/admin/providers/ldap")).group_roles.join("|"), "shop-agent=cn=helpdesk,dc=example,dc=org");
		await page.context().close();
	},

	async "see a brand before it is saved"() {
		const page = await open({ path: "/settings?tab=branding" });
		const preview = page.getByRole("img", { name: "Preview of the sign-in page" });
		await page.getByLabel("Name of your organization").fill("Harbor Works");
		await page.getByLabel("Logo").setInputFiles({ name: "logo.png", mimeType: "image/png", buffer: await page.locator(".mark").screenshot() });
		await page.getByLabel("Use a custom color").check();
		await page.getByLabel("Color", { exact: true }).fill("#006644");
		await page.waitForFunction(() => getComputedStyle(document.querySelector(".preview .primary")).backgroundColor === "rgb(0, 102, 68)" && document.querySelector(".preview canvas")?.height < 100);
		await preview.getByText("Harbor Works").waitFor();
		await examine(page, "branding");
		await save(page);
		const login = await (await fetch(new URL("/login", page.url()))).text();
		expect("the real page", ["Harbor Works", "theme-006644", "/ui/logo-"].filter((part) => !login.includes(part)).join(), "");
		await page.context().close();
	},

	async "export the refusals in the audit log"() {
		const page = await open({ path: "/audit?result=refused" });
		await page.getByText("hugo could not sign in").waitFor();
		const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Export" }).click()]);
		const lines = (await readFile(await download.path(), "utf8")).trim().split("\n");
		expect("their results", [...new Set(lines.map((line) => JSON.parse(line).result))].join(), "refused");
		await page.context().close();
	},
});
