// Asks the browser for passkeys, or has it make one. The answer travels in a field of the form. Without this script people sign in
// with their password.

const known = window.PublicKeyCredential;
const read = {
	get: (options) => known.parseRequestOptionsFromJSON(options),
	create: (options) => known.parseCreationOptionsFromJSON(options),
};

let pending; // browsers allow one request at a time

// On a shared computer, the browser is to use a phone or a security key, and not the computer itself.
function forThisComputer(options) {
	if (!document.body.hasAttribute("data-shared")) {
		return options;
	}
	const authenticatorSelection = { ...options.authenticatorSelection, authenticatorAttachment: "cross-platform" };
	return { ...options, authenticatorSelection, hints: ["security-key", "hybrid"] };
}

async function ask(button, mediation) {
	pending?.abort();
	pending = new AbortController();
	const { signal } = pending;
	const { passkey: method, options } = button.dataset;
	const fields = button.form.elements;
	try {
		const request = { publicKey: read[method](forThisComputer(JSON.parse(options))), signal };
		if (mediation) {
			request.mediation = mediation;
		}
		fields.passkey.value = JSON.stringify(await navigator.credentials[method](request));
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

// offer has the browser suggest passkeys where the username is entered. One that was refused is forgotten first.
async function offer(button) {
	const { options, unknown } = button.dataset;
	if (unknown) {
		await known.signalUnknownCredential?.({ rpId: JSON.parse(options).rpId, credentialId: unknown });
	} else if (document.querySelector("[autocomplete~=webauthn]") && await known.isConditionalMediationAvailable?.()) {
		ask(button, "conditional");
	}
}

if (known?.parseCreationOptionsFromJSON) {
	document.getElementById("passkey-unsupported")?.setAttribute("hidden", "");
	document.getElementById("passkey-new")?.removeAttribute("hidden");
	for (const button of document.querySelectorAll("[data-passkey]")) {
		button.hidden = false;
		button.addEventListener("click", () => ask(button));
		offer(button);
	}
}
