import { useState } from "react";
import { usePasswordLength } from "../api/may";
import type { LengthLimits } from "../api/session";

const letters = "abcdefghijkmnopqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789"; // no letter looks like another
const usualLength = 23;

// randomPassword returns groups of five characters with hyphens between them, which are easy to read out.
function randomPassword({ min, max }: LengthLimits): string {
	const bytes = crypto.getRandomValues(new Uint8Array(Math.min(Math.max(usualLength, min), max)));
	return Array.from(bytes, (byte, i) => (i % 6 === 5 ? "-" : letters[byte % letters.length])).join("");
}

// meetsRules tells whether the password has an allowed length and every kind of character, and contains none of the user's names.
function meetsRules(password: string, { min, max }: LengthLimits, names: string[]): boolean {
	const hasAllowedLength = password.length >= Math.min(min, max) && password.length <= max;
	const hasEveryKind = [/[a-z]/, /[A-Z]/, /\d/].every((kind) => kind.test(password));
	const containsName = names.map((name) => name.replace(/@.*/, "").toLowerCase()).some((name) => name.length >= 3 && password.toLowerCase().includes(name));
	return hasAllowedLength && hasEveryKind && !containsName;
}

function generatePassword(limits: LengthLimits, names: string[]): string {
	let password = randomPassword(limits);
	while (!meetsRules(password, limits, names)) {
		password = randomPassword(limits);
	}
	return password;
}

// useGeneratedPassword returns a password for a user with these names, and a function that replaces it. While somebody types the
// names, the password stays the same unless the cluster would refuse it.
export function useGeneratedPassword(names: string[]): [string, () => void] {
	const limits = usePasswordLength();
	const [password, setPassword] = useState(() => generatePassword(limits, names));
	const generateAnother = () => setPassword(generatePassword(limits, names));
	if (!meetsRules(password, limits, names)) {
		generateAnother();
	}
	return [password, generateAnother];
}
