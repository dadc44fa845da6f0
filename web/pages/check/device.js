// A person's browser, with a place for passkeys and an authenticator app.

import { createHmac } from "node:crypto";
import { expect, wide } from "./browser.js";

// appCode is the code of RFC 6238, for this half minute or a later one.
export function appCode(secret, stepsAhead = 0) {
	const bits = [...secret.replaceAll(" ", "").toUpperCase()].map((letter) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(letter).toString(2).padStart(5, "0")).join("");
	const key = Buffer.from(bits.match(/.{8}/g).map((byte) => Number.parseInt(byte, 2)));
	const step = Buffer.alloc(8);
	step.writeBigUInt64BE(BigInt(Math.floor(Date.now() / 30_000) + stepsAhead));
	const digest = createHmac("sha1", key).update(step).digest();
	return String((digest.readUInt32BE(digest[19] & 15) & 0x7fffffff) % 1e6).padStart(6, "0");
}

// openDevice returns a browser that acts for any account: { username, password, passkey, app }. It writes new credentials to the account.
export async function openDevice(browser, url, options = {}) {
	const page = await browser.newPage({ viewport: wide, reducedMotion: "reduce", ...options });
	// The virtual authenticator would answer the sign-in page's suggestion of a passkey without anybody choosing it.
	await page.addInitScript(() => window.PublicKeyCredential && (PublicKeyCredential.isConditionalMediationAvailable = async () => false));
	const devTools = await page.context().newCDPSession(page);
	await devTools.send("WebAuthn.enable");
	const authenticator = await devTools.send("WebAuthn.addVirtualAuthenticator", {
		options: { protocol: "ctap2", transport: "internal", hasResidentKey: true, hasUserVerification: true, isUserVerified: true },
	});
	const storedPasskey = async () => (await devTools.send("WebAuthn.getCredentials", authenticator)).credentials[0];
	const submit = (button) => Promise.all([page.waitForEvent("load"), page.click(button)]);
	const shows = async (selector) => (await page.locator(selector).count()) > 0;

	async function openAfresh(address) {
		expect("where the link leads", new URL(address).origin, url);
		await page.context().clearCookies();
		await devTools.send("WebAuthn.clearCredentials", authenticator);
		await page.goto(address);
	}

	// "Busy" is neither an admission nor a refusal, so the person does what that page says.
	async function submitPassword(password, button) {
		for (let tries = 0; tries === 0 || (await shows("text=Keystone is busy")); tries++) {
			expect("the node has time for a password", tries < 10, true);
			await page.fill("#password", password);
			await submit(button);
		}
	}

	async function setUpApp(account, setupCode = "") {
		account.app = await page.locator("#secret").textContent();
		await page.fill("#code", appCode(account.app));
		if (await shows("#setup_code")) {
			await page.fill("#setup_code", setupCode || "not-known");
		}
		await submit("#factor-submit");
	}

	async function passSecondFactor(account, { setupCode, oneTimeCode }) {
		if (await shows("#secret")) {
			await setUpApp(account, setupCode);
		} else if (oneTimeCode && (await shows("#factor-one-time-code"))) {
			await submit("#factor-one-time-code");
			await page.fill("#code", oneTimeCode);
			await submit("#factor-submit");
		} else if (account.app && (await shows("#code"))) {
			await page.fill("#code", appCode(account.app, 1)); // the present code may be used up
			await submit("#factor-submit");
		}
	}

	return {
		page,
		submit,
		setUpApp,
		storedPasskey,

		// signsIn does all that the pages ask for, and tells whether the account page then opens.
		async signsIn(account, codes = {}) {
			await openAfresh(`${url}/login`);
			if (account.passkey) {
				await devTools.send("WebAuthn.addCredential", { ...authenticator, credential: account.passkey });
				await submit("#login-passkey");
				account.passkey = (await storedPasskey()) ?? account.passkey; // with its new counter
			} else {
				await page.fill("#username", account.username);
				await submitPassword(account.password, "#login-submit");
				await passSecondFactor(account, codes);
			}
			return (await page.request.get(`${url}/account`, { maxRedirects: 0 })).status() === 200;
		},

		// useLink chooses the password, or a passkey if none is given.
		async useLink(account, link, password) {
			await openAfresh(link);
			if (password) {
				await submitPassword(password, "#setup-submit");
				account.password = password;
			} else {
				await submit("#setup-passkey");
				account.passkey = await storedPasskey();
			}
		},
	};
}
