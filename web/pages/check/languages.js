// In each language, somebody accepts an invitation on a phone, adds a passkey, signs in and opens bad links, without meeting English.
// Usage: node languages.js KEYSTONE

import { readFile } from "node:fs/promises";
import { checkWidth, conclude, expect, launch, phone, photograph, report } from "./browser.js";
import { create, password } from "./cluster.js";
import { openDevice } from "./device.js";
import { serve } from "./serve.js";

const languageOfBrowser = { "de-DE": "de", "es-MX": "es", "fr-FR": "fr", "pt-BR": "pt", "ru-RU": "ru", "zh-CN": "zh-Hans", "ja-JP": "ja" };
const names = "Keystone Chrome Safari Linux macOS Windows";
const latinWords = (text) => text.toLowerCase().match(/\p{Script=Latin}{2,}/gu) ?? [];
const readTexts = async (tag) => JSON.parse(await readFile(new URL(`../text/${tag}.json`, import.meta.url), "utf8"));

const sentences = (texts) => (typeof texts === "string" ? [texts.replace(/\{\w+\}/g, " ")] : Object.values(texts).flatMap(sentences));

// readPage runs in the browser, and returns what somebody sees or hears, except for codes and details for developers.
function readPage() {
	const labels = ["aria-label", "title", "placeholder", "alt"].flatMap((name) => [...document.querySelectorAll(`[${name}]`)].map((element) => element.getAttribute(name)));
	const codes = [...document.querySelectorAll("[translate=no], .details dd")];
	const prose = codes.reduce((text, code) => text.replace(code.innerText, ""), document.body.innerText);
	return [document.title, prose, ...labels].join("\n");
}

async function arrive(browser, cluster, locale, tag) {
	const account = { username: `ada.${tag.toLowerCase()}` };
	const known = new Set([names, account.username, ...sentences(await readTexts(tag))].flatMap(latinWords));
	const { page, submit, useLink } = await openDevice(browser, cluster.url, { locale, viewport: phone });
	async function look(name, landmark) {
		const where = `${tag} ${name}`;
		await page.locator(landmark).waitFor();
		expect(`the language of ${where}`, await page.getAttribute("html", "lang"), tag);
		const foreign = latinWords(await page.evaluate(readPage)).filter((word) => !known.has(word));
		if (foreign.length > 0) {
			report(where, `not translated: ${foreign.join(" ")}`);
		}
		await checkWidth(page, where);
		await photograph(page, where);
	}

	const { id } = await create(cluster, "users", { ...account, without_password: true });
	const invitation = await create(cluster, `users/${id}/setup-link`, {});
	expect("where the link leads", new URL(invitation.url).origin, cluster.url);
	await page.goto(invitation.url);
	await look("invitation", "#setup-passkey");
	await useLink(account, invitation.url, password);
	await look("welcome", "#welcome");
	await submit("#welcome-continue");
	await look("applications", "#applications-none");
	await submit("#nav-account");
	await submit("#passkey-add");
	await look("recovery codes", "#recovery-codes");
	await submit("#factor-continue");
	await look("passkey added", "[data-asks=remove-passkey]");
	await page.context().clearCookies();
	await page.goto(`${cluster.url}/login`);
	await look("sign-in", "#login-passkey");
	await submit("#login-passkey");
	await look("signed in", "#nav-sign-out");

	const { Faults, Setup } = await readTexts(tag);
	const badLinks = [
		["used link", invitation.url, Setup.LinkExpired],
		["damaged link", `${cluster.url}/reset-password?token=abc%2`, Faults.BrokenLink],
		["missing page", `${cluster.url}/account/mistyped`, Faults.NotFound],
		["address of the API", `${cluster.url}/api/v1/admin/users`, Faults.NotAllowed],
	];
	for (const [name, address, sentence] of badLinks) {
		await page.goto(address);
		await look(name, "header.brand");
		expect(`the explanation of the ${name}`, await page.textContent("#fault"), sentence);
	}
	await page.close();
}

const browser = await launch();
let cluster;
try {
	cluster = await serve(process.argv[2], { names: ["a"] });
	for (const [locale, tag] of Object.entries(languageOfBrowser)) {
		await arrive(browser, cluster, locale, tag);
	}
} finally {
	await browser.close();
	await cluster?.stop();
}
conclude();
