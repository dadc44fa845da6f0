import { api, type Schemas } from "../api/client";
import { clientSource, userSource } from "../api/sources";
import { useAddress } from "../ui/address";
import { Snippet } from "../ui/copy";
import { Card } from "../ui/page";
import { Suggest } from "../ui/picker";
import { Facts } from "../ui/sheet";
import { Badges, Loaded, Note, Warnings } from "../ui/state";
import { Obstacle } from "../users/standing";

// wayOf says how somebody comes to what an application allows: "Backend → Engineering → role developer".
export const wayOf = ({ groups, role }: Schemas["AccessPath"]) => [...groups, ...(role ? [`role ${role}`] : [])].join(" → ");

const destinations: Record<string, string> = { api: "Claims that the API gets", access_token: "Access token", id_token: "ID token", userinfo: "Userinfo", saml: "SAML attributes", linux: "The person's Linux account", ldap: "LDAP entry", radius: "RADIUS attributes", ssh: "SSH keys and certificates" };

// ExplainCard is on the page of a user or of a client, and asks for the other one.
export function ExplainCard(known: { user?: string; client?: string }) {
	return (
		<Card title="Explain access">
			<ExplainAccess {...known} />
		</Card>
	);
}

export function ExplainAccess({ user, client }: { user?: string; client?: string }) {
	const address = useAddress();
	const other = address.get("explain");
	return (
		<>
			<Suggest label={user ? "Client ID of an application" : "Username or email"} source={user ? clientSource : userSource} value={other} change={(explain) => address.set({ explain }, true)} />
			{other ? <Explanation user={user ?? other} client={client ?? other} /> : <p className="quiet">Check whether a person can use an application. You also see the reason, and the claims that the application gets.</p>}
		</>
	);
}

function Explanation({ user, client }: { user: string; client: string }) {
	const query = api.useQuery("get", "/api/v1/admin/clients/{id}/access/explain", { params: { path: { id: client }, query: { user } } });
	return (
		<Loaded query={query}>
			{(access) => (
				<>
					<Note tone={access.allowed ? "good" : "warn"}>
						<strong>
							{access.username} {access.allowed ? "can" : "can't"} use {access.client_id}
							{access.allowed && access.second_factor_required && !access.has_second_factor && " after setting up a second factor"}.
						</strong>{" "}
						{access.allowed && access.reason}
						<Obstacle of={access.obstacle && { ...access.obstacle, next_step: access.remedy ?? access.obstacle.next_step }} />
					</Note>
					<Warnings warnings={access.warnings} />
					<Facts
						facts={[
							["Access through", access.paths.length > 0 && access.paths.map(wayOf).map((way) => <div key={way}>{way}</div>)],
							["Clients that can call the API", access.callers?.join(", ")],
							["Groups", <Badges key="groups" names={access.groups} empty="none" />],
							["Roles", <Badges key="roles" names={access.roles} empty="none" />],
							["Second factor", `${access.second_factor_required ? "Required" : "Not required"}, ${access.has_second_factor ? "set up" : "not set up"}`],
							["Scopes that the application would get", access.scopes.join(" ")],
						]}
					/>
					{Object.entries(access.claims)
						.toSorted(([a], [b]) => a.localeCompare(b))
						.map(([destination, claims]) => (
							<Snippet key={destination} label={destinations[destination] ?? destination} text={JSON.stringify(claims, null, 2)} />
						))}
				</>
			)}
		</Loaded>
	);
}
