// Hosted pages work without this script. It shows passwords on request, keeps forms from being lost or sent twice, copies
// secrets, saves recovery codes, prints invitations, keeps a shared computer's mark, and repeats a sign-in for which
// Keystone was too busy.

for (const button of document.querySelectorAll(".reveal")) {
	const input = button.previousElementSibling;
	const show = (shown) => {
		input.type = shown ? "text" : "password";
		button.setAttribute("aria-pressed", shown);
	};
	button.hidden = false;
	button.addEventListener("click", () => show(input.type === "password"));
	input.form.addEventListener("submit", () => show(false)); // else browsers remember it like any other text
}

// If the next page arrives between the two clicks of a double click, the second one would hit a button of that page.
function ignoreSecondClick(event) {
	if (event.detail > 1 && event.target.closest("form :is(button, summary):not(.reveal)")) {
		event.preventDefault();
		event.stopPropagation();
	}
}
document.addEventListener("click", ignoreSecondClick, { capture: true });

for (const form of document.forms) {
	form.addEventListener("submit", (event) => {
		if (form.hasAttribute("aria-busy")) {
			event.preventDefault();
			return;
		}
		form.setAttribute("aria-busy", "true");
		setTimeout(() => form.removeAttribute("aria-busy"), 5000); // people may stop the page and try again
	});
}

// Reload and Back must neither send a form again, nor repeat a notice such as "The account is disabled", which may be untrue by then.
const { reload } = document.body.dataset;
const showsSecret = document.body.hasAttribute("data-secret");
const address = new URL(reload ?? location.href, location.href);
const notices = ["changed", "not_mailed", "outcome", "resumed", ...(showsSecret ? [] : ["shown_once"])];
for (const notice of notices.filter((name) => address.searchParams.has(name))) {
	address.searchParams.delete(notice);
}
if (reload || address.href !== location.href) {
	history.replaceState(null, "", address);
}

// The back/forward cache would bring a page back as it was left: with a new key, with a password that was typed into it, or with
// the account of somebody who has signed out since.
const isAccountPage = document.querySelector("body > nav") !== null;
const secretFields = document.querySelectorAll("input[type=password], #code, #setup_code, input[name=passkey]");
if (showsSecret || isAccountPage || secretFields.length > 0) {
	addEventListener("pagehide", ({ persisted }) => {
		secretFields.forEach((field) => (field.value = ""));
		if (persisted) {
			document.body.replaceChildren();
		}
	});
	addEventListener("pageshow", ({ persisted }) => persisted && location.reload());
}

// The account pages ask before they discard what somebody has typed. A shared computer must be able to close them without asking.
const unsentFields = new Set();
const isPassword = (field) => field.matches(":has(+ .reveal)");
if (document.querySelector("body:not([data-shared]) > nav")) {
	addEventListener("beforeinput", ({ target }) => target.form?.method === "post" && !isPassword(target) && unsentFields.add(target));
	addEventListener("submit", ({ target }) => [...target.elements].forEach((field) => unsentFields.delete(field)));
	addEventListener("beforeunload", (event) => [...unsentFields].some((field) => field.value !== field.defaultValue) && event.preventDefault());
}

// "This is a shared computer" also holds for the other forms of the page, such as those of identity providers.
const sharedBox = document.getElementById("shared");
for (const form of sharedBox ? document.querySelectorAll("form[method=post]") : []) {
	form.addEventListener("formdata", ({ formData }) => {
		formData.set("shared-asked", "1");
		formData.set("shared", sharedBox.checked ? "on" : "");
	});
}
sharedBox?.addEventListener("change", () => {
	document.body.toggleAttribute("data-shared", sharedBox.checked);
	document.getElementById("remember")?.toggleAttribute("disabled", sharedBox.checked);
	for (const input of sharedBox.form.querySelectorAll("[autocomplete]")) {
		input.dataset.usual ??= input.getAttribute("autocomplete");
		input.autocomplete = sharedBox.checked ? "off" : input.dataset.usual;
	}
});

// A sign-out on a shared computer deletes all cookies, and a second request says again that the computer is shared. If
// that request never arrives, the next page restores the cookie from local storage.
function keepSharedMark(key) {
	const markButton = document.getElementById("shared-mark");
	markButton?.addEventListener("click", () => localStorage.setItem(key, markButton.dataset.mark));
	document.getElementById("shared-unmark")?.addEventListener("click", () => localStorage.removeItem(key));

	const { mark } = document.body.dataset;
	if (mark) {
		localStorage.setItem(key, mark);
	} else if (localStorage.getItem(key)) {
		restoreSharedCookie(localStorage.getItem(key));
	}

	beforeEachPost(() => {
		if (localStorage.getItem(key)) {
			document.cookie = localStorage.getItem(key);
		}
	});
}

function keepSharedTick(key) {
	const wasTicked = () => localStorage.getItem(key) === "true";
	document.getElementById("shared-unmark")?.addEventListener("click", () => localStorage.removeItem(key));

	const { mark, tick } = document.body.dataset;
	if (document.body.hasAttribute("data-shared") && !mark) {
		localStorage.setItem(key, true);
	} else if (document.body.hasAttribute("data-cookies-may-be-lost") && wasTicked()) {
		restoreSharedCookie(tick);
	}

	if (sharedBox) {
		beforeEachPost(() => {
			if (wasTicked() && !sharedBox.checked) {
				document.cookie = tick; // tells Keystone that the computer was shared until now
			}
			localStorage.setItem(key, sharedBox.checked);
		});
	}
}

// beforeEachPost is for a tab that was already open when the cookies were lost.
function beforeEachPost(prepare) {
	for (const form of document.querySelectorAll("form[method=post]")) {
		form.addEventListener("formdata", prepare);
	}
}

function restoreSharedCookie(cookie) {
	const before = document.cookie;
	document.cookie = cookie;

	const restored = document.cookie !== before; // a browser that refuses cookies must not load the page forever
	if (restored && sharedBox) {
		location.replace(location.href); // unlike a reload, this never sends a form again
	}
}

try {
	const basePath = new URL("..", document.currentScript.src).pathname; // several clusters may have one host name
	keepSharedMark(`keystone-shared ${basePath}`);
	keepSharedTick(`keystone-shared-ticked ${basePath}`);
} catch {
	// Storage is turned off, so only the cookies say that the computer is shared.
}

// Another language loads the page again, and so does a sign-in that a form needs. The tab keeps the entries until then,
// except passwords, pasted keys and the confirmation of a deletion.
const entryFields = [...document.querySelectorAll("main :is(input:not([type=hidden], [hidden], #confirm), select)")].filter((field) => !isPassword(field));
const entryProperty = (field) => (field.type === "checkbox" ? "checked" : "value");
const entryOf = (field) => field[entryProperty(field)];
const shownTo = document.querySelector("[name=shown_to]")?.value;
const nameOf = (control) => `${shownTo} ${location.pathname} ${control.id || `${control.name} ${control.value}`}`;

// A field that nobody has edited must show what is stored by then. After a refusal, any field may be an edited one.
const shownEntries = new Map(document.getElementById("fault") ? [] : entryFields.map((field) => [field, entryOf(field)]));

function keepEntries(key, fields, more) {
	const edited = fields.filter((field) => entryOf(field) !== shownEntries.get(field));
	sessionStorage.setItem(key, JSON.stringify({ ...Object.fromEntries(edited.map((field) => [nameOf(field), entryOf(field)])), ...more }));
	edited.forEach((field) => unsentFields.delete(field));
}

function takeEntries(key) {
	const kept = JSON.parse(sessionStorage.getItem(key)) ?? {};
	sessionStorage.removeItem(key);
	return kept;
}

function restoreEntries(kept) {
	for (const field of entryFields.filter((candidate) => nameOf(candidate) in kept)) {
		field[entryProperty(field)] = kept[nameOf(field)];
		field.dispatchEvent(new Event("change"));
	}
}

function keepEntriesForLanguage(key) {
	document.querySelector(".languages form")?.addEventListener("submit", () => keepEntries(key, entryFields));
	restoreEntries(takeEntries(key));
}

// After the sign-in, the form is shown as it was sent, so that one press of its button finishes the job.
function keepEntriesForSignIn(key) {
	const buttons = [...document.querySelectorAll("main form[method=post] button:not([type=button])")];
	addEventListener("submit", ({ target: form, submitter }) => {
		const button = submitter ?? buttons.find((candidate) => candidate.form === form);
		if (buttons.includes(button)) {
			keepEntries(key, entryFields.filter((field) => field.form === form), { button: nameOf(button) });
		}
	});

	const kept = takeEntries(key);
	const notice = document.getElementById("resumed");
	const button = buttons.find((candidate) => nameOf(candidate) === kept.button);
	if (!notice || !button) {
		return;
	}

	restoreEntries(kept);
	button.closest("details")?.setAttribute("open", "");
	(button.closest("ul") ?? button.form).before(notice);
	addEventListener("load", () => button.focus()); // a passkey's form is hidden until its script has run
}

try {
	keepEntriesForLanguage("keystone-entries");
	if (isAccountPage) {
		keepEntriesForSignIn("keystone-unsent");
	}
} catch {
	// Storage is turned off, so the next page begins with an empty form.
}

// copyText tells whether it succeeded. If not, the element stays selected, so that people can copy it themselves.
async function copyText(element, text) {
	try {
		await navigator.clipboard.writeText(text); // which only pages with HTTPS have
		return true;
	} catch {
		getSelection().selectAllChildren(element);
		return document.execCommand("copy");
	}
}

for (const button of document.querySelectorAll("[data-copy]")) {
	const source = document.getElementById(button.dataset.copy);
	const label = button.textContent;
	button.hidden = false;
	button.addEventListener("click", async () => {
		if (await copyText(source, source.textContent)) {
			button.textContent = button.dataset.done;
			setTimeout(() => (button.textContent = label), 3000);
		}
	});
}

const copy = document.getElementById("codes-copy");
if (copy) {
	const codes = [...document.querySelectorAll("#recovery-codes code")].map((code) => `${code.textContent}\n`).join("");
	copy.parentElement.hidden = false;
	copy.addEventListener("click", async () => {
		if (await copyText(document.getElementById("recovery-codes"), codes)) {
			document.getElementById("codes-copied").textContent = copy.dataset.done;
		}
	});
	document.getElementById("codes-download").addEventListener("click", () => {
		const link = document.createElement("a");
		link.href = URL.createObjectURL(new Blob([codes], { type: "text/plain" }));
		link.download = `recovery-codes-${location.hostname}.txt`;
		link.click();
	});
}

const printSlip = document.getElementById("slip-print");
if (printSlip) {
	printSlip.hidden = false;
	printSlip.addEventListener("click", () => print());
}

// The tab keeps the password until the next page, encrypted with a one-time pad. The pad leaves with the form, and
// only a busy sign-in page brings it back. So neither the browser's storage nor a response reveals the password.
const toHex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
const fromHex = (text) => Uint8Array.from(text.match(/../g), (pair) => Number.parseInt(pair, 16));
const xor = (bytes, pad) => bytes.map((byte, i) => byte ^ pad[i]);

// The person may have left a shared computer, so the page doesn't try forever.
const retryFor = 5 * 60 * 1000;
let retryUntil;

function keepPassword({ target: form, defaultPrevented }) {
	if (defaultPrevented) {
		return;
	}
	const padded = new Uint8Array(512).fill(32); // spaces, which hide the length
	new TextEncoder().encodeInto(JSON.stringify(form.password.value), padded);
	const pad = crypto.getRandomValues(new Uint8Array(padded.length));
	sessionStorage.setItem("keystone-retry", `${toHex(xor(padded, pad))} ${retryUntil ?? Date.now() + retryFor}`);
	form.elements.retry_key?.remove();
	form.append(Object.assign(document.createElement("input"), { type: "hidden", name: "retry_key", value: toHex(pad) }));
}

function retrySignIn(form, notice, kept) {
	form.password.value = JSON.parse(new TextDecoder().decode(xor(fromHex(kept), fromHex(notice.dataset.key))));
	const timer = setTimeout(() => form.requestSubmit(), Number(notice.dataset.after) + 500 * Math.random());
	document.getElementById("fault").remove();
	notice.hidden = false;
	for (const takeOver of ["beforeinput", "submit"]) {
		form.addEventListener(takeOver, () => clearTimeout(timer));
	}
	form.addEventListener("beforeinput", () => notice.remove());
}

try {
	const [kept, until] = sessionStorage.getItem("keystone-retry")?.split(" ") ?? [];
	sessionStorage.removeItem("keystone-retry");
	const form = document.getElementById("login-submit")?.form;
	const notice = document.getElementById("login-retry");
	form?.addEventListener("submit", keepPassword);
	if (notice && Date.now() < Number(until)) {
		retryUntil = until;
		retrySignIn(form, notice, kept);
	}
} catch {
	// Storage is turned off, or the pad doesn't fit. The page then asks the person to try again.
}
