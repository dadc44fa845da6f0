// A cluster on this machine with people, roles and clients in it, for looking at the console.

import { execFileSync, spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";

export const password = "Correct-horse-7";

// On a busy machine, a slow hash would delay each sign-in and raise an alarm.
export const cheapHashes = { KEYSTONE_ARGON2_MEMORY_KIB: "64", KEYSTONE_ARGON2_PASSES: "1" };

const people = [
	["Ada", "Okafor", ["user", "shop-agent"]],
	["Bruno", "Keller", ["user"]],
	["Clara", "Nowak", ["user", "accountant"]],
	["David", "Lindqvist", ["user"]],
	["Elif", "Demir", ["user", "shop-agent"]],
	["Farid", "Rahman", ["user"]],
	["Greta", "Holm", ["user"]],
	["Hugo", "Moretti", ["user", "accountant"]],
	["Ines", "Tavares", ["user"]],
	["Jonas", "Brandt", ["user"]],
	["Kaya", "Yilmaz", ["user", "shop-agent"]],
	["Lena", "Fischer", ["user"]],
	["Mateo", "Vidal", ["user"]],
	["Nora", "Petrov", ["user"]],
];

const scopes = [
	["read:orders", "See orders"],
	["write:orders", "Change orders"],
	["read:invoices", "See invoices"],
	["write:invoices", "Write invoices"],
];

const roles = [
	["shop-agent", "Helps customers", ["read:orders"]],
	["accountant", "Writes invoices", ["read:invoices", "write:invoices", "read:orders"]],
];

const clients = [
	{ client_id: "web-shop", name: "Web shop", redirect_uris: ["https://shop.example.com/callback"], grant_types: ["authorization_code", "refresh_token"], first_party: true },
	{ client_id: "invoice-service", name: "Invoice service", scopes: ["read:invoices"], grant_types: ["client_credentials"] },
	{ client_id: "calendar", name: "Tidy Calendar", redirect_uris: ["https://calendar.example.com/callback"], grant_types: ["authorization_code"] },
];

// freePorts returns the first of some ports in a row that nobody uses, from the variable FIRST_PORT on.
export async function freePorts(count) {
	const free = (port) =>
		new Promise((answer) => {
			const server = createServer();
			server.once("error", () => answer(false));
			server.listen(port, "127.0.0.1", () => server.close(() => answer(true)));
		});
	for (let first = Number(process.env.FIRST_PORT ?? 21000); ; first += 10) {
		const all = await Promise.all(Array.from({ length: count }, (_, i) => free(first + i)));
		if (all.every(Boolean)) {
			return first;
		}
	}
}

// start runs `keystone dev` and fills it. users are added to the people in it, before the nodes serve.
export async function start(program, users = 0) {
	const data = await mkdtemp(join(tmpdir(), "keystone-console-"));
	const port = await freePorts(4);
	const options = ["dev", "--json", "--no-demo", "--no-rate-limit", "--port", String(port), "--data", join(data, "dev")];
	const stop = async () => {
		await end?.();
		await rm(data, { recursive: true, force: true });
	};
	let end;
	try {
		let dev = await run(program, options);
		end = dev.end;
		if (users > 0) {
			await dev.end();
			execFileSync(program, ["bench", "fill", "--data", join(data, "dev"), "--users", String(users)], { stdio: "inherit" });
			dev = await run(program, options);
			end = dev.end;
		}
		const cluster = { ...dev.told, stop, revive: () => dev.process.kill("SIGHUP") };
		cluster.admin.token = await logIn(cluster, cluster.admin.username, cluster.admin.password);
		await fill(cluster);
		return cluster;
	} catch (error) {
		await stop();
		throw error;
	}
}

// startEmpty runs `keystone dev` as a newcomer does. Commands that run in its folder find it.
export async function startEmpty(program) {
	const folder = await mkdtemp(join(tmpdir(), "keystone-trial-"));
	const port = await freePorts(5);
	const dev = await run(program, ["dev", "--json", "--port", String(port), "--demo-port", String(port + 4), "--data", join(folder, "keystone-dev")]);
	const stop = () => dev.end().then(() => rm(folder, { recursive: true, force: true }));
	const revive = () => dev.process.kill("SIGHUP");
	return { ...dev.told, folder, terminal: dev.terminal, demo: `http://localhost:${port + 4}`, stop, revive };
}

// run starts `keystone dev` and returns what it tells once the nodes serve.
async function run(program, options) {
	const dev = spawn(program, options, { env: { ...process.env, ...cheapHashes }, stdio: ["ignore", "pipe", "pipe"] });
	let terminal = "";
	dev.stderr.setEncoding("utf8").on("data", (text) => (terminal += text));
	dev.stderr.pipe(process.stderr);
	const ended = new Promise((answer) => dev.once("exit", answer));
	const end = async () => {
		dev.kill();
		await ended;
	};
	for await (const line of createInterface({ input: dev.stdout })) {
		return { process: dev, end, terminal: () => terminal, told: JSON.parse(line) };
	}
	await ended;
	throw new Error("keystone dev has not started");
}

// logIn returns an access token; undefined for a wrong password. A busy machine may need several tries to check one.
export async function logIn(cluster, username, password) {
	for (;;) {
		const answer = await fetch(`${cluster.url}/api/v1/auth/token`, { method: "POST", body: new URLSearchParams({ username, password }) });
		if (answer.status !== 503) {
			return (await answer.json()).access_token;
		}
	}
}

// create adds a row through the administration API.
export async function create(cluster, what, body) {
	const answer = await fetch(`${cluster.url}/api/v1/admin/${what}`, {
		method: "POST",
		headers: { Authorization: `Bearer ${cluster.admin.token}`, "Content-Type": "application/json" },
		body: JSON.stringify(body),
	});
	if (answer.status === 503) { // a busy machine may need several tries to hash a password
		return create(cluster, what, body);
	}
	if (!answer.ok) {
		throw new Error(`${what}: ${await answer.text()}`);
	}
	return answer.json();
}

async function fill(cluster) {
	const add = (what, body) => create(cluster, what, body);
	for (const [name, description] of scopes) {
		await add("scopes", { name, description });
	}
	for (const [name, description, scopes] of roles) {
		await add("roles", { name, description, scopes });
	}
	await add("groups", { name: "Berlin office" });
	await add("groups", { name: "Customer care", description: "Answers the phone", roles: ["shop-agent"], parents: ["Berlin office"] });
	for (const client of clients) {
		await add("clients", client);
	}
	for (const [first_name, last_name, roles] of people) {
		const username = first_name.toLowerCase();
		const { id } = await add("users", { username, email: `${username}@example.com`, password, first_name, last_name, roles, groups: roles.includes("shop-agent") ? ["Customer care"] : [] });
		cluster.person ??= id;
		await logIn(cluster, username, first_name === "Hugo" ? "wrong" : password);
	}
}
