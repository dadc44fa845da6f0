// What the SDKs for Go, Java, JavaScript and Python all have to do. check.sh builds the services and runs this file.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import fs from "node:fs";
import http from "node:http";
import path from "node:path";
import { after, test } from "node:test";
import { audience, createClient, folder, freePort, issuer, keystone, kill, nodes, start, until, urls } from "../js/test/cluster.mjs";

const commands = {
	go: ["./service"],
	java: ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", ".:lib/*", "example.Service"],
	js: [process.execPath, "service.mjs"],
	python: [process.env.PYTHON, "service.py"],
};
const invalid = '401 Bearer error="invalid_token"';

await start(...nodes);
keystone(["scope", "create", "read:orders"]);

// The platform signs the tokens in the token files, as Kubernetes does.
const platform = generateKeyPairSync("rsa", { modulusLength: 2048 });
const platformKeys = path.join(folder, "platform.json");
fs.writeFileSync(platformKeys, JSON.stringify({ keys: [{ ...platform.publicKey.export({ format: "jwk" }), kid: "1", alg: "RS256" }] }));

function projectToken(file, sub) {
	const iat = Math.floor(Date.now() / 1000);
	const parts = [{ alg: "RS256", kid: "1" }, { iss: "https://platform.example", sub, aud: [issuer], iat, exp: iat + 3600 }];
	const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
	fs.writeFileSync(`${file}.next`, `${signed}.${sign("sha256", Buffer.from(signed), platform.privateKey).toString("base64url")}\n`);
	fs.renameSync(`${file}.next`, file);
}

function withSecret(clientId, ...flags) {
	return createClient(clientId, "--audience", audience, "--audience", "https://stock.example", ...flags).credentials;
}

function withTokenFile(clientId, ...flags) {
	const tokenFile = path.join(folder, `${clientId}.token`);
	projectToken(tokenFile, "first");
	withSecret(clientId, "--workload-issuer", "https://platform.example", "--workload-subject", "first", "--workload-jwks", platformKeys, ...flags);
	return { clientId, tokenFile };
}

// Callers with a lease reach each node through a proxy that counts their introspections, and can hold back the replies to polls.
let introspections = 0;
let pollsResumed;
const counted = [];
for (const url of urls) {
	const port = await freePort();
	const proxy = http.createServer((request, response) => {
		if (request.url.includes("introspect")) introspections++;
		const onward = http.request(url + request.url, { method: request.method, headers: request.headers, agent: false }, async (answer) => {
			answer.on("error", () => response.destroy());
			if (request.url.includes("cache-lease")) await pollsResumed;
			answer.pipe(response.writeHead(answer.statusCode, answer.headers));
		});
		request.pipe(onward.on("error", () => response.destroy()));
	});
	await once(proxy.listen(port, "127.0.0.1").unref(), "listening");
	counted.push(`http://127.0.0.1:${port}`);
}

const modes = {
	secret: (id) => ({ urls, ...withSecret(id) }),
	file: (id) => ({ urls, ...withTokenFile(id) }),
	lease: (id) => ({ urls: counted, cacheLease: true, ...withSecret(id, "--cache-lease") }),
	"file-and-lease": (id) => ({ urls: counted, cacheLease: true, ...withTokenFile(id, "--cache-lease") }),
};

// A subject is one language in one mode. Its impatient twin gives up after a second.
const subjects = [];
const services = [];
for (const [language, [command, ...args]] of Object.entries(commands)) {
	const [port, checkers] = [await freePort(), {}];
	for (const [mode, create] of Object.entries(modes)) {
		checkers[mode] = { ...create(`${language}-${mode}`), audience, timeout: 120 };
		checkers[`${mode}-impatient`] = { ...checkers[mode], timeout: 1 };
		subjects.push({ language, name: `${language}, ${mode}`, url: `http://127.0.0.1:${port}/${mode}`, ...checkers[mode] });
	}
	const env = { ...process.env, PORT: port, CHECKERS: JSON.stringify(checkers) };
	const log = fs.openSync(path.join(folder, `${language}.log`), "w");
	const service = spawn(command, args, { cwd: path.join(process.env.SERVICES, language), env, stdio: ["ignore", log, log] });
	services.push(service);
	after(() => service.kill("SIGKILL"));
	process.on("exit", () => service.kill("SIGKILL"));
	await until(`the ${language} service listens`, async () => service.exitCode !== null || (await call(subjects.at(-1).url)));
	assert.equal(service.exitCode, null, fs.readFileSync(path.join(folder, `${language}.log`), "utf8"));
}

// call uses a new connection, because commands block this process while a service may be closing an idle one.
async function call(url, token) {
	const [response] = await once(http.get(url, { agent: false, headers: token && { Authorization: `Bearer ${token}` } }), "response");
	const text = (await response.toArray()).join("");
	const detail = response.statusCode === 200 ? JSON.parse(text) : (response.headers["www-authenticate"] ?? response.headers["retry-after"]);
	return `${response.statusCode} ${detail}`.replaceAll(/, error_(description|uri)="[^"]*"/g, ""); // Spring adds these.
}

// allAnswer asks every subject at once.
async function allAnswer(expected, token, route = "") {
	const answers = await Promise.all(subjects.map(async ({ name, url }) => `${name}: ${await call(url + route, token)}`));
	const fromSpring = expected.replace(/, scope=.*/, ""); // Spring checks scopes itself, and does not name the missing one.
	assert.deepEqual(answers, subjects.map(({ language, name }) => `${name}: ${language === "java" ? fromSpring : expected}`));
}

// allTurn waits until the impatient twin of every subject has changed from one answer to another, with no third in between.
async function allTurn(from, to, token) {
	const turn = async ({ name, url }) => {
		let answer;
		await until(`${name} answers ${to}`, async () => (answer = await call(`${url}-impatient`, token)) !== from);
		assert.equal(answer, to, name);
	};
	await Promise.all(subjects.map(turn));
}

// allRemember waits until every subject with a lease answers from its cache.
async function allRemember(token) {
	for (const { name, url } of subjects.filter(({ cacheLease }) => cacheLease)) {
		await until(`${name} answers from its cache`, async () => {
			const before = introspections;
			return (await call(url, token)).startsWith("200") && introspections === before;
		});
	}
}

const shop = createClient("shop", "--audience", audience, "--scope", "read:orders");
const plain = createClient("plain", "--audience", audience);
const depot = createClient("depot", "--audience", "https://stock.example", "--scope", "read:orders");
const apiKey = JSON.parse(keystone(["api-key", "create", "Export", "--client", "shop", "--scope", "read:orders", "--json"]));
const lasting = await shop.token(); // for the scenarios after the issuing node is killed

// command runs beside the event loop, which the proxies need so that callers can acknowledge a revocation.
async function command(...args) {
	const [status] = await once(spawn(process.env.KEYSTONE, [...args, "--data", nodes[1].data], { stdio: ["ignore", "ignore", "inherit"] }), "exit");
	assert.equal(status, 0);
}

test("a good token passes, and a missing or forged one does not", async () => {
	const token = await shop.token();
	await allAnswer("200 shop", token, "/orders");
	await allAnswer("401 Bearer");
	await allAnswer(invalid, `${token.slice(0, -8)}AAAAAAAA`);
});

test("a revocation holds at once, also for a cached token", async () => {
	const [token, other] = [await shop.token(), await shop.token()];
	await allRemember(token);
	await shop.revoke(token);
	await allAnswer(invalid, token);
	await allAnswer("200 shop", other);
});

test("a token for another audience is refused, although it is active", async () => {
	const token = await depot.token();
	for (let round = 0; round < 2; round++) await allAnswer(invalid, token); // The second answer may come from a cache.
});

test("a token without scopes passes only where none is required", async () => {
	const token = await plain.token();
	await allAnswer("200 plain", token);
	await allAnswer('403 Bearer error="insufficient_scope", scope="read:orders"', token, "/orders");
});

test("an API key works until it is revoked", async () => {
	await allAnswer("200 shop", apiKey.key, "/orders");
	await allRemember(apiKey.key);
	await shop.revoke(apiKey.key);
	await allAnswer(invalid, apiKey.key);
});

test("a process that was paused for longer than its lease does not use its cache", async () => {
	const token = await shop.token();
	await allRemember(token);
	let resumePolls;
	pollsResumed = new Promise((resolve) => (resumePolls = resolve)); // So only its own clock can warn a service.
	try {
		for (const service of services) service.kill("SIGSTOP");
		await shop.revoke(token).finally(() => services.forEach((service) => service.kill("SIGCONT"))); // It waits until the leases have expired.
		await allAnswer(invalid, token);
	} finally {
		resumePolls();
	}
});

test("nobody notices a killed node", async () => {
	const [good, revoked] = [await shop.token(), await shop.token()];
	await shop.revoke(revoked);
	await allRemember(good);
	let killed = false;
	const callers = [["200 shop", good], [invalid, revoked]].map(async ([expected, token]) => {
		for (let rounds = 0; rounds < 5; rounds += Number(killed)) await allAnswer(expected, token);
	});
	await Promise.all([...callers, kill(nodes[0]).then(() => (killed = true))]); // It is the first in each list of URLs.
});

// This comes after all scenarios that wait for a cache: on a busy machine, its many revocations can cost callers their lease.
test("a replaced token file is read when the service token is revoked", async () => {
	for (const { clientId, tokenFile } of subjects.filter(({ tokenFile }) => tokenFile)) {
		projectToken(tokenFile, "second");
		await command("client", "update", clientId, "--workload-subject", "second", "--active=false");
		await command("client", "update", clientId, "--active");
	}
	await allAnswer("200 shop", lasting);
});

test("without a majority the answer is 503", async () => {
	await allTurn("503 1", "200 shop", lasting);
	await kill(nodes[1]);
	await allTurn("200 shop", "503 1", lasting); // The last node answers until its lease ends.
});
