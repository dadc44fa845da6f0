import assert from "node:assert/strict";
import { generateKeyPairSync, randomUUID, sign, X509Certificate } from "node:crypto";
import { once } from "node:events";
import https from "node:https";
import { test } from "node:test";
import express from "express";
import { createIntrospector, requireToken, startVerifier } from "../dist/index.js";
import { audience, certificate, createClient, forward, issuer, keystone, serve, until, urls } from "./cluster.mjs";

keystone(["scope", "create", "admin:orders"]);
const { credentials } = createClient("guarded", "--audience", audience);
const clerk = createClient("clerk", "--audience", audience, "--scope", "admin:orders");

function guard(t, tokens, tls) {
	t.after(() => tokens.close());
	const app = express();
	const answer = (request, response) => response.send(request.caller.sub);
	app.get("/", requireToken(tokens), answer);
	app.get("/orders", requireToken(tokens, "read:orders"), answer);
	app.get("/stock", requireToken(tokens, "read:orders", "read:stock"), answer);
	app.use((error, _request, response, _next) => response.status(500).send(error.name));
	return serve(t, app, tls);
}

async function call(url, authorization) {
	const response = await fetch(url, { headers: authorization && { authorization } });
	const text = await response.text();
	return `${response.status} ${response.headers.get("WWW-Authenticate") ?? response.headers.get("Retry-After") ?? text}`;
}

function dpopProof() {
	const { privateKey: key, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
	const header = { typ: "dpop+jwt", alg: "ES256", jwk: publicKey.export({ format: "jwk" }) };
	const claims = { jti: randomUUID(), htm: "POST", htu: `${issuer}/oauth2/token`, iat: Math.floor(Date.now() / 1000) };
	const signed = [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
	return `${signed}.${sign("sha256", Buffer.from(signed), { key, dsaEncoding: "ieee-p1363" }).toString("base64url")}`;
}

const invalid = '401 Bearer error="invalid_token"';

for (const [name, open] of Object.entries({
	introspection: (url, seconds) => createIntrospector({ urls: [url], audience, timeout: seconds, ...credentials }),
	offline: (url, seconds) => startVerifier({ url, issuer, audience, maxAge: seconds, bound: true }),
})) {
	test(`${name}: only good tokens with the scopes pass`, async (t) => {
		const tokens = await open(issuer, 120);
		const [app, token] = [await guard(t, tokens), await clerk.token()];
		assert.equal(await call(app, `bearer ${token}`), "200 clerk");
		assert.equal(await call(`${app}/orders`, `Bearer ${token}`), "200 clerk");
		assert.equal(await call(`${app}/stock`, `Bearer ${token}`), '403 Bearer error="insufficient_scope", scope="read:orders read:stock"');
		assert.equal(await call(app), "401 Bearer");
		assert.equal(await call(app, `Basic ${token}`), "401 Bearer");
		assert.equal(await call(app, `Bearer ${token.slice(0, -8)}AAAAAAAA`), invalid);
		assert.equal(await call(app, `Bearer ${await clerk.token({ DPoP: dpopProof() })}`), invalid);
		await clerk.revoke(token);
		await tokens.refresh?.();
		assert.equal(await call(app, `Bearer ${token}`), invalid);
	});

	test(`${name}: the answer is 503 while Keystone is away`, async (t) => {
		let away = false;
		const front = await serve(t, (request, response) => (away ? response.writeHead(503).end() : forward(request, response)));
		const [app, token] = [await guard(t, await open(front, 2)), await clerk.token()];
		const seen = new Set();
		for (const want of ["200 clerk", "503 1", "200 clerk"]) {
			away = want === "503 1";
			await until(want, async () => {
				const answer = await call(app, `Bearer ${token}`);
				seen.add(answer);
				return answer === want;
			});
		}
		assert.equal(seen.size, 2, [...seen].join());
	});
}

test("a wrong secret reaches the error handler", async (t) => {
	const app = await guard(t, createIntrospector({ urls, audience, timeout: 120, ...credentials, clientSecret: "wrong" }));
	assert.equal(await call(app, `Bearer ${await clerk.token()}`), "500 RefusedError");
});

test("a token that is bound to a certificate needs it on the connection", async (t) => {
	const [server, own] = [certificate("service"), certificate("caller")];
	const cnf = { "x5t#S256": Buffer.from(new X509Certificate(own.cert).fingerprint256.replaceAll(":", ""), "hex").toString("base64url") };
	const node = await serve(t, (_, response) => response.end(JSON.stringify({ results: [{ active: true, aud: audience, sub: "clerk", cnf }] })));
	const app = await guard(t, createIntrospector({ urls: [node], audience, timeout: 120, ...credentials }), { ...server, requestCert: true, rejectUnauthorized: false });
	for (const [shown, status] of [[own, 200], [server, 401], [{}, 401]]) {
		const [response] = await once(https.get(app, { ...shown, ca: server.cert, agent: false, headers: { authorization: "Bearer bound" } }), "response");
		assert.equal(response.resume().statusCode, status);
	}
});

test("each refused token of a batch is found by its request's IDs", async (t) => {
	const app = await guard(t, createIntrospector({ urls: [issuer], audience, timeout: 120, ...credentials }));
	const good = await clerk.token();
	const revoked = await clerk.token();
	await clerk.revoke(revoked);

	const trace = "4bf92f3577b34da6a3ce929d0e0e4736";
	const ask = async (token, headers) => (await fetch(app, { headers: { authorization: `Bearer ${token}`, ...headers } })).status;
	const statuses = await Promise.all([
		ask(good, { "X-Request-ID": "a, b ä" }),
		ask("nonsense", { "X-Request-ID": "js-1" }),
		ask(revoked, { traceparent: `00-${trace}-00f067aa0ba902b7-01` }),
	]);
	assert.deepEqual(statuses, [200, 401, 401]);

	const reason = (id) => JSON.parse(keystone(["token", "explain", "--request", id, "--json"])).checks[0].reason;
	assert.deepEqual([reason("js-1"), reason(trace)], ["malformed", "revoked"]);
});
