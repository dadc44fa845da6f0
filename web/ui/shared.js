// Runs in hosted pages and the console while somebody is signed in on a shared computer. It reports their activity,
// and leaves the page when their session has ended, so that the next person finds nothing in a forgotten tab.

const given = new URL(import.meta.url).searchParams;
const activity = new URL(`../session/activity?session=${given.get("session")}`, import.meta.url);
const idleLimit = 1000 * Number(given.get("idle"));
const period = 10_000;
const navigationTime = 30_000;

let active = false;
let confirmedAt = Date.now();
let leavingAt = 0;

async function check() {
	const method = active ? "POST" : "GET";
	active = false;
	const answer = await fetch(activity, { method, signal: AbortSignal.timeout(period) }).catch(() => undefined);
	if (answer?.ok) {
		confirmedAt = Date.now();
	} else if (answer?.status === 409 || Date.now() - confirmedAt > idleLimit) {
		closePage();
	}
}

// closePage lets a navigation finish, because it may be the sign-out itself, which takes several requests.
function closePage() {
	document.body.replaceChildren();
	if (Date.now() - leavingAt > navigationTime) {
		location.replace(new URL("../login", import.meta.url));
	}
}

// Safari on iOS has no beforeunload.
for (const type of ["beforeunload", "submit"]) {
	addEventListener(type, () => (leavingAt = Date.now()));
}

for (const type of ["keydown", "pointerdown", "wheel"]) {
	addEventListener(type, () => (active = true), { capture: true, passive: true });
}
setInterval(check, period);
document.addEventListener("visibilitychange", () => document.hidden || check());

// The Back button must ask the server again.
addEventListener("pagehide", () => document.body.replaceChildren());
addEventListener("pageshow", ({ persisted }) => persisted && location.reload());
