// Uses /docs as a person does. Playwright's own click and fill scroll to their element, and so hide that nobody could see it.

import { setTimeout as pause } from "node:timers/promises";
import { expect, photograph, report } from "./browser.js";

// isInSight tells whether the element is on the screen from top to bottom, with nothing in front of it.
const isInSight = (locator) => locator.evaluateAll((elements) => elements.some((element) => {
	const { left, width, top, bottom } = element.getBoundingClientRect();
	return [top + 2, bottom - 2].every((y) => element.contains(document.elementFromPoint(left + width / 2, y)));
}));

async function clickInSight(locator) {
	await locator.waitFor();
	expect(`${locator} is in sight`, await isInSight(locator), true);

	const { x, y, width, height } = await locator.boundingBox();
	await locator.page().mouse.click(x + width / 2, y + height / 2);
}

// scrollDownTo turns the mouse wheel until the element is in sight. A long list renders only the routes in sight.
async function scrollDownTo(locator) {
	const page = locator.page();
	const { width, height } = page.viewportSize();
	await page.mouse.move(width / 2, height / 2);

	for (const end = Date.now() + 60_000; Date.now() < end && !(await isInSight(locator)); await pause(20)) {
		await page.mouse.wheel(0, height / 3);
		await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
	}
}

async function scrollAndClick(locator) {
	await scrollDownTo(locator);
	await clickInSight(locator);
}

async function typeInto(field, text) {
	await scrollAndClick(field);
	await field.page().keyboard.press("ControlOrMeta+a");
	await field.page().keyboard.insertText(text);
}

const formOf = (docs, title) => docs.locator(`.modal-ux :is(form:has(h4:has-text("${title}")), div:has(> h4:has-text("OAuth2, ${title}")))`);

// openAuthorize opens /docs in a new browser context, and then its dialog, which must begin with the form for users.
export async function openAuthorize(browser, url, viewport) {
	const docs = await browser.newPage({ viewport });
	docs.on("pageerror", (error) => report(docs.url(), error.message));
	await docs.goto(url);
	await docs.locator("button.authorize").waitFor();
	await scrollAndClick(docs.locator("button.authorize"));

	const dialog = docs.locator(".modal-ux");
	await dialog.locator("#oauth_username:focus").waitFor();
	await photograph(docs, `authorize ${viewport.width}`, { fullPage: false });

	expect("the password field is in sight", await isInSight(dialog.getByLabel("password:")), true);
	expect("the button for a token is in sight", await isInSight(formOf(docs, "bearer").locator(".authorize")), false);
	expect("schemes without an access token", await dialog.getByText(/clientBasic|metricsToken/).count(), 0);
	return docs;
}

// submitForm fills in one form of the dialog. Its button must then be in sight without further scrolling.
async function submitForm(docs, title, fields) {
	const form = formOf(docs, title);
	for (const [label, value] of Object.entries(fields)) {
		await typeInto(form.getByLabel(label), value);
	}

	await photograph(docs, `authorize ${docs.viewportSize().width} ${title}`, { fullPage: false });
	await clickInSight(form.getByText("Authorize", { exact: true }));
	return form;
}

export async function expectRefusal(docs, title, fields) {
	const error = (await submitForm(docs, title, fields)).locator(".errors");
	await error.waitFor();
	await photograph(docs, `authorize ${docs.viewportSize().width} refused`, { fullPage: false });
	expect("the refusal is in sight", await isInSight(error), true);
	expect("forms that show the refusal", await docs.locator(".modal-ux .errors").count(), 1);
}

export async function authorize(docs, title, fields) {
	const form = await submitForm(docs, title, fields);
	await form.getByText("Authorized").waitFor();
	await photograph(docs, `authorized ${docs.viewportSize().width} ${title}`, { fullPage: false });
	await clickInSight(form.getByText("Close", { exact: true }));
}

// tryRoute calls a route, expects the status 200, and returns the body of the response.
export async function tryRoute(docs, method, path, fields = {}) {
	const route = docs.locator(`.opblock-${method}:has([data-path="${path}"])`);
	await scrollAndClick(route.locator(".opblock-summary-method"));
	await route.getByText("Try it out").waitFor();
	await scrollAndClick(route.getByText("Try it out"));
	await route.locator(".execute").waitFor();

	for (const [name, value] of Object.entries(fields)) {
		await typeInto(route.locator(`[data-property-name="${name}"] input`), value);
	}

	const [response] = await Promise.all([
		docs.waitForResponse(new URL(path, docs.url()).href),
		scrollAndClick(route.locator(".execute")),
	]);
	expect(`${path} answers ${await response.text()}`, response.status(), 200);

	await route.locator(".live-responses-table").waitFor();
	expect("the width of the page", await docs.evaluate(() => document.documentElement.scrollWidth), docs.viewportSize().width);
	return response.json();
}
