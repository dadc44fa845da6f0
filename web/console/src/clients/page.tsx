import { useQuery } from "@tanstack/react-query";
import { Redirect } from "wouter";
import { call, must, queries, versioned } from "../api/client";
import { confirmLoss } from "../api/loss";
import { allows, useMay } from "../api/may";
import { OrganizationLink } from "../organizations/organization";
import { FedNote, Origin } from "../sites/origin";
import { useAddress } from "../ui/address";
import type { Editable } from "../ui/edit";
import { Page, Tabs } from "../ui/page";
import { Badge, Loaded } from "../ui/state";
import { ClientActions } from "./actions";
import type { Client } from "./client";
import { kindOf } from "./kinds";
import { AccessTab, ActivityTab, ConnectTab, SettingsTab } from "./tabs";

const readClient = (id: string) => versioned(call.GET("/api/v1/admin/clients/{id}", { params: { path: { id } } }));

// refreshClient also gives the latest version to the other forms on the page.
async function refreshClient(id: string) {
	const latest = await readClient(id);
	await queries.cancelQueries({ queryKey: ["client", id] });
	queries.setQueryData(["client", id], latest);
	return latest;
}

export function ClientPage({ id, close }: { id: string; close: () => void }) {
	const query = useQuery({ queryKey: ["client", id], queryFn: () => readClient(id) });
	const may = useMay();
	const address = useAddress();
	if (address.get("tab") === "access" && address.get("explain")) { // an older link
		return <Redirect to={address.link({ tab: "activity" })} replace />;
	}
	const client = query.data?.row;
	const about = client && (
		<>
			{kindOf(client).title}
			{client.organization && <> of <OrganizationLink name={client.organization} /></>} · {client.is_active ? "Active" : <Badge tone="bad">Disabled</Badge>} <Origin of={client} />
		</>
	);
	return (
		<Page list="Applications" title={client?.name ?? "Application"} about={about}>
			<Loaded query={query} size="30rem">
				{({ row, version }) => {
					const client: Editable<Client> = {
						row,
						version,
						allowed: allows(row, "update_client") && !row.fed,
						latest: () => refreshClient(id),
						save: async (body, version) => {
							await confirmLoss({ kind: "client", name: id, change: body });
							return must(call.PATCH("/api/v1/admin/clients/{id}", { params: { path: { id }, header: { "If-Match": version } }, body }));
						},
					};
					return (
						<>
							{row.fed && <FedNote what="application" path={`/clients?open=${encodeURIComponent(id)}`}>Only its secret and branding are managed here, at this remote site.</FedNote>}
							<ClientActions client={row} close={close} />
							<Tabs
								tabs={[
									["connect", "Connect", <ConnectTab key="connect" client={client} />, ["overview", "saml", "keys", "workload", "api-keys", "credentials", "gateway"]],
									["access", "Access", <AccessTab key="access" client={client} />, ["protocol", "scopes", "people"]],
									["settings", "Settings", <SettingsTab key="settings" client={client} />, ["look", "sign-in", "claims", "tokens", "security", "passkeys", "keycloak"]],
									["read:audit", "read:users", "admin:tokens"].some(may) && ["activity", "Activity", <ActivityTab key="activity" client={row} />, ["history", "explain-token"]],
								]}
							/>
						</>
					);
				}}
			</Loaded>
		</Page>
	);
}
