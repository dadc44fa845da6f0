// Chromium, and what every check demands of a page.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";

const axeSource = readFileSync(new URL(import.meta.resolve("axe-core/axe.min.js")), "utf8");

export const wide = { width: 1440, height: 840 };
export const phone = { width: 360, height: 740 };

let faults = 0;

export function report(where, what) {
	faults++;
	console.log(`${where}: ${what}`);
}

export function conclude() {
	console.log(`${faults} faults`);
	process.exitCode = faults === 0 ? 0 : 1;
}

export function expect(what, got, want) {
	if (got !== want) {
		throw new Error(`${what}: ${got}, want ${want}`);
	}
}

// launch prefers Chromium's headless shell, which has the same engine and needs less processor time. It has no
// back/forward cache, which Playwright also turns off.
export function launch({ backForwardCache = false } = {}) {
	const shell = !backForwardCache && "/usr/bin/chromium-headless-shell";
	const program = [process.env.CHROMIUM, shell, "/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"].find((p) => p && existsSync(p));
	if (!program) {
		console.error("Chromium is missing: install it, or name the program in the variable CHROMIUM.");
		process.exit(1);
	}
	const args = ["--no-sandbox", "--disable-background-networking", "--disable-component-update"];
	if (backForwardCache) { // as in Chrome, also for pages that say no-store
		args.push("--enable-features=CacheControlNoStoreEnterBackForwardCache:level/restore-unless-http-only-cookie-change");
	}
	return chromium.launch({ executablePath: program, args, ignoreDefaultArgs: backForwardCache ? ["--disable-back-forward-cache"] : [] });
}

// openConsole signs in at the console. Whatever the browser complains about is a fault, and so is a request to another host.
export async function openConsole(browser, cluster, { viewport = wide, colorScheme = "light", path = "" } = {}) {
	const context = await browser.newContext({ viewport, colorScheme, permissions: ["clipboard-read", "clipboard-write"] });
	const page = await context.newPage();
	page.quiet = false; // set while nodes are down, when failed requests are expected
	page.on("console", (message) => page.quiet || new URL(page.url()).pathname === "/login" || report(page.url(), message.text()));
	page.on("pageerror", (error) => report(page.url(), error.message));
	page.on("request", (request) => request.url().startsWith(cluster.url) || report(page.url(), `asks ${request.url()}`));
	await page.goto(`${cluster.url}/console${path}`);
	await signIn(page, cluster.admin.username, cluster.admin.password);
	await page.getByRole("main").getByRole("heading", { level: 1 }).waitFor();
	return page;
}

// signIn fills in the sign-in page, and again where a busy machine could not check the password in time.
export async function signIn(page, username, password) {
	for (let tries = 0; tries < 10 && new URL(page.url()).pathname === "/login" && (await page.locator("#password").count()) > 0; tries++) {
		await page.fill("#username", username);
		await page.fill("#password", password);
		await Promise.all([page.waitForEvent("load"), page.click("#login-submit")]);
	}
}

export async function settled(page) {
	await page.waitForFunction(() => !document.querySelector("[aria-busy=true]"));
	await page.evaluate(() => Promise.all([document.fonts.ready, ...document.getAnimations().map((animation) => animation.finished.catch(() => {}))]));
}

// examine reports what is not accessible on a page, or doesn't fit. If the variable SCREENSHOTS names a folder, a picture goes there.
export async function examine(page, name) {
	await settled(page);
	await page.evaluate(() => scrollTo(0, 0)); // elsewhere, axe takes what has slid half under the header for too small
	const where = `${name} ${page.viewportSize().width}`;
	await checkAccessibility(page, where);
	await photograph(page, where);
}

// checkAccessibility reports what axe finds on a page, and whether the page is wider than the window.
export async function checkAccessibility(page, where) {
	if (!(await page.evaluate(() => "axe" in window))) {
		await page.evaluate(axeSource);
	}
	// Describing the elements that pass, and copying them out of the page, would take longer than the rules do.
	const options = { runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"], resultTypes: ["violations"] };
	for (const { id, nodes } of await page.evaluate(async (options) => (await window.axe.run(options)).violations, options)) {
		report(where, `${id}: ${nodes.map((node) => `${node.html} ${node.failureSummary}`).join("\n  ")}`);
	}
	await checkWidth(page, where);
}

export async function checkWidth(page, where) {
	const over = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
	if (over > 0) {
		report(where, `${over} pixels wider than the window`);
	}
}

export async function photograph(page, name, options) {
	if (process.env.SCREENSHOTS) {
		const fullPage = (await page.locator("dialog[open]").count()) === 0;
		await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name.replace(/\W+/g, "-").replace(/^-/, "").slice(0, 120)}.png`), fullPage, ...options });
	}
}

// confirm presses the button of an action, fills in what it asks, and answers yes.
export async function confirm(page, name, fill) {
	await page.getByRole("button", { name, exact: true }).click();
	await answer(page, name, fill);
}

async function answer(page, name, fill) {
	const question = page.getByRole("group", { name, exact: true });
	await fill?.(question);
	await question.getByRole("button", { name, exact: true }).click();
}

// chooseSituation presses one of the two buttons on a person's page, and says what happened.
export async function chooseSituation(page, button, situation) {
	await page.getByRole("button", { name: button, exact: true }).click();
	const choices = page.getByRole("group", { name: button, exact: true });
	const choice = choices.getByText(situation, { exact: true });
	await choice.waitFor({ state: "attached" });
	if (!(await choice.isVisible())) {
		await choices.getByText("More", { exact: true }).click();
	}
	await choice.click();
}

// stopAccess and helpSignIn also confirm the action to which the situation leads.
export const stopAccess = (page, situation, action, fill) => chooseSituation(page, "Stop access…", situation).then(() => answer(page, action, fill));
export const helpSignIn = (page, situation, action, fill) => chooseSituation(page, "Help sign in", situation).then(() => answer(page, action, fill));

// go opens an entry of the sidebar, and then one of its screens if that is not the first.
export async function go(page, area, screen) {
	await page.getByRole("navigation", { name: "Screens" }).getByRole("link", { name: area, exact: true }).click();
	if (screen) {
		await page.getByRole("navigation", { name: area }).getByRole("link", { name: screen, exact: true }).click();
	}
}

export const card = (page, name) => page.getByRole("region", { name, exact: true });
export const fold = (page, title) => page.locator(`.fold:has(> summary > strong:text-is("${title}"))`);

// openFold opens a folded section, and returns it.
export async function openFold(page, title) {
	await fold(page, title).locator("> summary").click();
	return fold(page, title);
}

export const openTab = (page, name) => page.getByRole("navigation", { name: "Parts of this page" }).getByRole("link", { name, exact: true }).click();

// save saves the only form of a page or of a part of it, and waits for the receipt.
export async function save(page) {
	await page.getByRole("button", { name: "Save" }).click();
	await page.getByText("Saved.").waitFor();
}

// warnedOfLoss tries to save the form of a page, and waits for the warning that the change takes access from somebody.
export async function warnedOfLoss(page, warning) {
	await page.getByRole("button", { name: "Save" }).click();
	await page.getByText("Nothing was changed yet").filter({ hasText: warning }).waitFor();
}
