import type { Schemas } from "../api/client";
import { exactly } from "../ui/time";

// endOfKey says when an API key or a device password stops working. The limit of its owner's identity provider may come first.
export function endOfKey(expires: string, owner: Schemas["User"] | Schemas["Client"]) {
	const limit = "confirmation" in owner ? owner.confirmation?.keys_until : undefined;
	if (!limit || Date.parse(limit) >= Date.parse(expires)) return `expires ${exactly(expires)}`;
	return `works until ${exactly(limit)}, unless the identity provider confirms this person again`;
}
