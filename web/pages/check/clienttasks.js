// Tasks of console.js about services: workload identity, explaining a token, cache leases and syslog.

import { createHash, randomBytes } from "node:crypto";
import { createServer } from "node:net";
import { card, examine, expect, fold, openConsole, phone, save, warnedOfLoss, wide } from "./browser.js";
import { password } from "./cluster.js";
import { asClient } from "./serve.js";

async function look(page, name) {
	for (const viewport of [phone, wide]) {
		await page.setViewportSize(viewport);
		await examine(page, name);
	}
}

export const clientTasks = ({ cluster, open, read, create }) => ({
	async "find out why a service's token is not active"() {
		const client = await create("clients", { client_id: "stock", name: "Stock", grant_types: ["client_credentials"] });
		const { access_token: token } = await (await asClient(`${cluster.url}/oauth2/token`, client, { grant_type: "client_credentials" })).json();
		await create("clients", { client_id: "stockroom", name: "Stockroom", grant_types: ["client_credentials"] });
		const page = await open({ path: "/clients?open=stock&tab=explain-token" });
		await card(page, "History").getByText("created the client stock").first().waitFor();
		expect("events of a client with a similar ID", await card(page, "History").getByText("stockroom").count(), 0);
		await page.getByLabel("Access token or API key").fill(token);
		await page.getByRole("button", { name: "Explain", exact: true }).click();
		await page.getByText("The token is active for the client “stock”").waitFor();
		await asClient(`${cluster.url}/oauth2/revoke`, client, { token });
		await page.getByLabel("Access token or API key").fill(token);
		await page.getByRole("button", { name: "Explain", exact: true }).click();
		await page.getByText("The token is not active for the client “stock”").waitFor();
		await look(page, "explain a token");
		await page.context().close();
	},

	async "let a service use its platform's token, and go back to a secret"() {
		await create("clients", { client_id: "packer", name: "Packer", grant_types: ["client_credentials"] });
		const page = await open({ path: "/clients?open=packer&tab=workload" });
		const newSecret = page.getByRole("button", { name: "New secret" });
		await page.getByLabel("Issuer", { exact: true }).fill("https://platform.example.com");
		await page.getByLabel("Subject").fill("system:serviceaccount:shop:packer");
		await page.getByLabel("Required claims").fill("ref=refs/heads/main");
		await page.getByLabel("Pasted keys").fill(await (await fetch(`${cluster.url}/.well-known/jwks.json`)).text()); // its own: any keys will do
		await warnedOfLoss(page, "would lose the secret that it uses now");
		await save(page);
		await newSecret.waitFor({ state: "detached" });
		await page.getByRole("figure", { name: "Get a token" }).getByText("client_assertion@").waitFor();
		await look(page, "workload");
		const { workload } = await read("/api/v1/admin/clients/packer");
		expect("its identity", `${workload.subject} ${workload.claims.ref}`, "system:serviceaccount:shop:packer refs/heads/main");
		await page.getByLabel("Issuer", { exact: true }).fill("");
		await page.getByLabel("Subject").fill("");
		await page.getByRole("button", { name: "Save" }).click();
		await newSecret.waitFor();
		await page.context().close();
	},

	async "let a service cache token checks, which needs admin:cluster"() {
		await create("clients", { client_id: "gateway", name: "Gateway", grant_types: ["client_credentials"] });
		await create("roles", { name: "client-admin", scopes: ["admin:clients"] });
		await create("users", { username: "carla", roles: ["user", "client-admin"], password });
		const page = await open({ path: "/clients?open=gateway&tab=tokens" });
		const limited = await openConsole(page.context().browser(), { ...cluster, admin: { username: "carla", password } }, { path: "/clients?open=gateway&tab=tokens" });
		expect("the option is disabled for Carla", await limited.getByLabel("Let this service cache token checks").isDisabled(), true);
		await limited.context().close();
		await page.getByLabel("Let this service cache token checks").check();
		await save(fold(page, "Tokens"));
		await page.getByText("Can cache token checks", { exact: true }).waitFor();
		await page.context().close();
	},

	async "connect an API, which accepts the tokens for its audience"() {
		const page = await open({ path: "/clients?new=1&kind=api" });
		await page.getByLabel("Name", { exact: true }).fill("Orders");
		await page.getByLabel("Everybody with an account").check();
		await page.getByLabel("Audience", { exact: true }).fill("https://orders.example");
		await page.getByLabel("Let this service cache token checks").check();
		await look(page, "new API");
		await page.getByRole("button", { name: "Create application" }).click();
		const orders = { client_id: "orders", client_secret: await page.getByLabel("Client secret", { exact: true }).textContent() };
		const code = await page.getByRole("figure", { name: "Check tokens" }).textContent();
		const parts = [...cluster.nodes.map((node) => `:${new URL(node.http).port}"`), 'audience: "https://orders.example"', "cacheLease: true"];
		expect("missing in the code", parts.filter((part) => !code.includes(part)).join(), "");
		await look(page, "code for an API");
		const caller = await create("clients", { client_id: "checkout", name: "Checkout", grant_types: ["client_credentials"], audiences: ["https://orders.example"] });
		const { access_token: token } = await (await asClient(`${cluster.url}/oauth2/token`, caller, { grant_type: "client_credentials" })).json();
		expect("the caller's token is active", (await (await asClient(`${cluster.url}/oauth2/introspect`, orders, { token })).json()).active, true);
		await page.context().close();
	},

	async "connect a web application, and see its first sign-in"() {
		const redirect = `${cluster.url}/health/live`; // any page will do
		const page = await open({ path: "/clients?new=1&kind=web" });
		await page.getByLabel("Name", { exact: true }).fill("Notes");
		await page.getByLabel("Redirect URIs").fill(redirect);
		await page.getByLabel("Everybody with an account").check();
		await page.getByRole("button", { name: "Create application" }).click();
		await page.getByText("Waiting for the first sign-in").waitFor();
		const notes = { client_id: "notes", client_secret: await page.getByLabel("Client secret", { exact: true }).textContent() };
		const verifier = randomBytes(32).toString("base64url");
		const query = { client_id: "notes", redirect_uri: redirect, response_type: "code", scope: "openid", state: "1", code_challenge: createHash("sha256").update(verifier).digest("base64url"), code_challenge_method: "S256" };
		const visitor = await page.context().newPage();
		await visitor.goto(`${cluster.url}/oauth2/authorize?${new URLSearchParams(query)}`);
		const code = new URL(visitor.url()).searchParams.get("code");
		await visitor.close();
		const answer = await asClient(`${cluster.url}/oauth2/token`, notes, { grant_type: "authorization_code", code, redirect_uri: redirect, code_verifier: verifier });
		expect("the status of the token request", answer.status, 200);
		await page.getByRole("dialog").getByText(`${cluster.admin.username} signed in to notes`).waitFor();
		await examine(page, "first sign-in");
		await page.context().close();
	},

	async "send the audit log to a syslog server"() {
		let received = "";
		const server = createServer((socket) => socket.on("data", (text) => (received += text)).on("error", () => {}).unref());
		await new Promise((ready) => server.listen(0, "localhost", ready));
		server.unref(); // it must not keep the check running if something fails below
		const page = await open({ path: "/webhooks?new=1" });
		await page.getByLabel("Address").fill(`syslog+tcp://localhost:${server.address().port}`);
		await page.getByLabel("Name", { exact: true }).fill("Log server");
		await page.getByRole("button", { name: "Create webhook" }).click();
		await page.getByRole("button", { name: "Open Log server" }).click();
		await page.getByRole("button", { name: "Send a test" }).click();
		await page.getByText("accepted the test event").waitFor();
		await look(page, "syslog");
		expect("a syslog message arrived", /^\d+ <\d+>1 /.test(received), true);
		await page.getByRole("button", { name: "Pause" }).click();
		await page.getByRole("button", { name: "Resume" }).waitFor();
		await page.context().close();
		server.close();
	},
});
