import { roleSource } from "../api/sources";
import { type Editable, EditCard } from "../ui/edit";
import { Check, type Entered, invalid, Lines, Several } from "../ui/form";
import { Picker } from "../ui/picker";
import { Warnings } from "../ui/state";
import type { Client } from "./client";

const defaultScopes = ["address", "email", "groups", "phone", "profile"].map((value) => ({ value, label: value }));

const linesOf = (names: Client["role_names"]) => Object.entries(names ?? {}).map(([role, { name, client }]) => `${role} = ${name}${client ? ` @ ${client}` : ""}`);

function readRoleName(line: string): [string, { name: string; client?: string }] {
	const [, role, name, owner] = /^([^=]+?)\s*=\s*(.+?)(?: @ (.+))?$/.exec(line) ?? [];
	if (!role || !name) {
		throw invalid("role_names", `“${line}” needs an equals sign and a name, such as app-admin = admin`);
	}
	return [role, { name, ...(owner && { client: owner }) }];
}

const read = (entered: Entered) => ({
	keycloak_tokens: entered.checked("keycloak_tokens"),
	limit_roles: entered.checked("limit_roles"),
	token_roles: entered.all("token_roles"),
	service_roles: entered.all("service_roles"),
	role_names: Object.fromEntries(entered.lines("role_names").map(readRoleName)),
	default_scopes: entered.all("default_scopes"),
	web_origins: entered.lines("web_origins"),
});

export default function ClientKeycloak({ client }: { client: Editable<Client> }) {
	const { warnings } = client.row;
	return (
		<EditCard title="For applications written for Keycloak" of={client} read={read}>
			{(client) => (
				<>
					<Warnings warnings={warnings} />
					<Check label="Issue tokens in Keycloak's format" name="keycloak_tokens" defaultChecked={client.keycloak_tokens ?? false} hint="Access tokens get the claims realm_access, resource_access and azp. The keycloak-js library can refresh these tokens." />
					<Picker legend="Roles in tokens" name="token_roles" source={roleSource} chosen={client.token_roles ?? []} hint="Only these roles appear in the application's tokens. Leave this empty to include all roles." />
					<Check label="If “Roles in tokens” is empty, include no roles" name="limit_roles" defaultChecked={client.limit_roles ?? false} />
					<Picker legend="Roles of this client's service account" name="service_roles" source={roleSource} chosen={client.service_roles ?? []} hint="These roles appear in the client's own service tokens. They do not give the client any scopes." />
					<Lines
						label="Role names"
						name="role_names"
						values={linesOf(client.role_names)}
						placeholder="app-admin = admin"
						hint="Renames roles in tokens. Write one ROLE = NEW_NAME per line. To put a role into a client's claim, resource_access.CLIENT.roles, write ROLE = NEW_NAME @ CLIENT. Roles named CLIENT:NAME appear in that claim automatically."
					/>
					<Several legend="Default scopes" name="default_scopes" chosen={client.default_scopes ?? []} options={defaultScopes} hint="These scopes are added to every sign-in request." />
					<Lines label="Web origins" name="web_origins" values={client.web_origins ?? []} placeholder="https://shop.example" hint="Web pages at these origins can request tokens with keycloak-js. One origin per line." />
				</>
			)}
		</EditCard>
	);
}
