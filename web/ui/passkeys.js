// Asks the browser for passkeys, or has it make one. The answer travels in a field of the form. Without this script people sign in
// with their password.

const known = window.PublicKeyCredential;

// This script converts from and to JSON itself, because Safari has WebAuthn's functions for that only since version 18.4.
const fromBase64URL = (text) => Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (c) => c.charCodeAt(0));
const toBase64URL = (bytes) => btoa(String.fromCharCode(...new Uint8Array(bytes))).replace(/\+/g, "-").replace(/\//g, "_").replace(/=/g, "");

function decodeOptions(options) {
	const decodeID = (item) => ({ ...item, id: fromBase64URL(item.id) });
	return {
		...options,
		challenge: fromBase64URL(options.challenge),
		user: options.user && decodeID(options.user),
		allowCredentials: options.allowCredentials?.map(decodeID),
		excludeCredentials: options.excludeCredentials?.map(decodeID),
	};
}

function encodeCredential(credential) {
	const response = { transports: credential.response.getTransports?.() };
	for (const name of ["clientDataJSON", "attestationObject", "authenticatorData", "signature", "userHandle"]) {
		if (credential.response[name]?.byteLength) {
			response[name] = toBase64URL(credential.response[name]);
		}
	}
	return {
		id: credential.id,
		rawId: toBase64URL(credential.rawId),
		type: credential.type,
		authenticatorAttachment: credential.authenticatorAttachment ?? undefined,
		response,
	};
}

let pending; // browsers allow one request at a time

// On a shared computer, the browser is to use a phone or a security key, and not the computer itself.
function forThisComputer(options) {
	if (!document.body.hasAttribute("data-shared")) {
		return options;
	}
	const authenticatorSelection = { ...options.authenticatorSelection, authenticatorAttachment: "cross-platform" };
	return { ...options, authenticatorSelection, hints: ["security-key", "hybrid"] };
}

const loadedAt = Date.now();

async function ask(button, mediation) {
	if (Date.now() - loadedAt > Number(button.dataset.startWithin)) { // Keystone would refuse the new passkey
		button.form.elements["passkey-error"].value = "SignInFirst";
		button.form.requestSubmit();
		return;
	}

	pending?.abort();
	pending = new AbortController();
	const { signal } = pending;
	const { passkey: method, options } = button.dataset;
	const fields = button.form.elements;
	try {
		const request = { publicKey: decodeOptions(forThisComputer(JSON.parse(options))), signal };
		if (mediation) {
			request.mediation = mediation;
		}
		fields.passkey.value = JSON.stringify(encodeCredential(await navigator.credentials[method](request)));
	} catch (error) {
		if (mediation || error.name === "AbortError") { // nobody has asked for anything
			return;
		}
		if (error.name === "NotAllowedError") { // the person changed their mind, or has no passkey
			offer(button);
			return;
		}
		fields["passkey-error"].value = error.name;
	}
	button.form.noValidate = true; // name and password may be empty
	button.form.requestSubmit();
}

// offer has the browser suggest passkeys where the username is entered. After a refusal it would suggest the same one again.
// The browser is never told to delete that passkey, because another server may have made it, such as the one that Keystone replaced.
async function offer(button) {
	const wanted = document.querySelector("[autocomplete~=webauthn]") && !button.hasAttribute("data-refused");
	if (wanted && await known.isConditionalMediationAvailable?.()) {
		ask(button, "conditional");
	}
}

if (known) {
	document.getElementById("passkey-unsupported")?.setAttribute("hidden", "");
	document.getElementById("passkey-new")?.removeAttribute("hidden");
	for (const button of document.querySelectorAll("[data-passkey]")) {
		button.hidden = false;
		button.addEventListener("click", (event) => {
			event.preventDefault(); // Enter in a new passkey's name clicks the button, and the form must wait for the passkey
			if (button.type === "button" || button.form.reportValidity()) {
				ask(button);
			}
		});
		offer(button);
	}
}
