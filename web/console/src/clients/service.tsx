import { useMay } from "../api/may";
import { scopeSource } from "../api/sources";
import { Check, type Entered, Field, FieldGroup } from "../ui/form";
import { Picker } from "../ui/picker";
import { Audiences } from "./audiences";
import { CacheLease } from "./cachelease";

// Purpose decides which fields and which code a service is shown. It is not stored, because one client can do both.
export type Purpose = "api" | "caller";

export const readService = (entered: Entered) => ({ scopes: entered.all("scopes"), audiences: entered.words("audiences"), ...(entered.checked("cache_lease") && { cache_lease: true }) });

// ServiceFields are what a new service needs.
export function ServiceFields({ purpose, choose }: { purpose?: Purpose; choose: (purpose: Purpose) => void }) {
	const may = useMay();
	const option = (value: Purpose) => ({ type: "radio", name: "purpose", value, required: true, checked: purpose === value, onChange: () => choose(value) });
	return (
		<>
			<FieldGroup legend="What does the service do?" name="purpose">
				<Check label="It is an API" hint="It receives tokens, and asks Keystone whether they are valid." {...option("api")} />
				<Check label="It calls an API" hint="It gets tokens in its own name." {...option("caller")} />
			</FieldGroup>
			{purpose === "api" && (
				<>
					<Field label="Audience" name="audiences" required placeholder="https://orders.example" hint="The name of this API in tokens, usually its address. Give the same audience to each application that calls the API." />
					{may("admin:cluster") && <CacheLease checked={false} />}
				</>
			)}
			{purpose === "caller" && (
				<>
					<Audiences label="Audiences of the APIs that it calls" hint="One per line. An API refuses tokens that lack its audience. Leave this empty if the service calls only Keystone's own API." />
					<Picker legend="Scopes" name="scopes" source={scopeSource} hint="Optional. Choose only the permissions that those APIs require." />
				</>
			)}
		</>
	);
}
