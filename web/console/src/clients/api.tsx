import { useMay } from "../api/may";
import { type Editable, EditCard } from "../ui/edit";
import { type Entered, Field, Lines, Several } from "../ui/form";
import { AccessFields, readAccess } from "./access";
import { CacheLease } from "./cachelease";
import type { Client } from "./client";
import { OpenPaths } from "./settings";

const readAudience = (entered: Entered) => ({ audiences: [entered.text("audiences")] });

function AudienceField({ client }: { client?: Client }) {
	const hint = "The name of this API in tokens, usually its address. Give the same audience to each application or service that calls the API.";
	return <Field label="Audience" name="audiences" required placeholder="https://orders.example" defaultValue={client?.audiences[0]} hint={hint} />;
}

export const readAPI = (entered: Entered) => ({
	...readAudience(entered),
	...readAccess(entered),
	...(entered.checked("cache_lease") && { cache_lease: true }),
	first_party: true,
});

// APIFields are what a new API needs.
export function APIFields() {
	const may = useMay();
	return (
		<>
			<AudienceField />
			<AccessFields forAPI />
			{may("admin:cluster") && <CacheLease checked={false} />}
		</>
	);
}

export function APIAudience({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Name in tokens" of={client} read={readAudience}>
			{(client) => <AudienceField client={client} />}
		</EditCard>
	);
}

const readRoutes = (entered: Entered) => ({ routes: entered.lines("routes"), open_paths: entered.lines("open_paths") });

const aboutRoutes =
	"One route per line: a method or *, a path, and optionally =SCOPE. A route covers everything below its path, and {id} matches any one segment. " +
	"If there are routes, the gateway refuses a request that matches none. Routes don't apply to an API that checks tokens itself.";

export function APIRoutes({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Behind a gateway" of={client} read={readRoutes}>
			{(client) => (
				<>
					<Lines label="Routes" name="routes" values={client.routes ?? []} placeholder="GET /orders=read:orders" hint={aboutRoutes} />
					<OpenPaths paths={client.open_paths} />
				</>
			)}
		</EditCard>
	);
}

const keyMakers = [
	{ value: "people", label: "People", about: "for themselves, on their account page" },
	{ value: "organizations", label: "Administrators of organizations", about: "for their robots" },
];

export function APIKeyMakers({ client }: { client: Editable<Client> }) {
	const hint = "Your administrators and imports can always create keys. Existing keys keep working.";
	return (
		<EditCard title="API keys" of={client} read={(entered) => ({ self_service_keys: entered.all("self_service_keys") })}>
			{(client) => <Several legend="Who else can create keys for this API" name="self_service_keys" options={keyMakers} chosen={client.self_service_keys ?? []} hint={hint} />}
		</EditCard>
	);
}

export function APICaching({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Caching" of={client} read={(entered) => ({ cache_lease: entered.checked("cache_lease") })}>
			{(client) => <CacheLease checked={client.cache_lease ?? false} />}
		</EditCard>
	);
}
