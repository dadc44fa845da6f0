import { scopeSource } from "../api/sources";
import type { Entered } from "../ui/form";
import { Picker } from "../ui/picker";
import { Audiences } from "./audiences";

export const readService = (entered: Entered) => ({ scopes: entered.all("scopes"), audiences: entered.words("audiences") });

// ServiceFields are what a new service needs.
export function ServiceFields() {
	return (
		<>
			<Audiences label="Audiences of the APIs that it calls" hint="One per line. An API refuses tokens that lack its audience. Leave this empty if the service calls only Keystone's own API." />
			<Picker legend="Scopes" name="scopes" source={scopeSource} hint="Optional. Choose only the permissions that those APIs require." />
		</>
	);
}
