import { lazy, useState } from "react";
import { api, call, must } from "../api/client";
import { allows, useMay } from "../api/may";
import { APIKeys } from "../apikeys/apikeys";
import { AllCredentials } from "../apikeys/made";
import { History } from "../audit/history";
import { LookForm } from "../settings/look";
import { useAddress } from "../ui/address";
import { type Editable, EditCard } from "../ui/edit";
import { Folds, summaryOf } from "../ui/fold";
import { Check } from "../ui/form";
import { Card } from "../ui/page";
import { Facts } from "../ui/sheet";
import { Loaded } from "../ui/state";
import { counted, exactly } from "../ui/time";
import { AccessRules, Report } from "./access";
import { NewSecret } from "./actions";
import { APIAudience, APICaching, APIKeyMakers, APIRoutes } from "./api";
import { ClientClaims } from "./claims";
import type { Client } from "./client";
import { ExplainAccess } from "./explain";
import { isAPI, isForPeople, kindOf, usesOAuth } from "./kinds";
import { DeviceFindings } from "./devicefindings";
import { LastSignIn } from "./lastsignin";
import { NetworksField, ProtocolFields, readNetworks, readProtocol } from "./protocolfields";
import { ProxyConfig } from "./proxy";
import { Refusals } from "./refusals";
import { SAMLSettings } from "./saml";
import { ClientKeys, proofOf, Security } from "./security";
import { General, Redirects, ScopesAndAudiences, SignIn, Tokens } from "./settings";
import { Snippets } from "./snippets";
import { changesOf } from "./summaries";
import { ExplainToken } from "./token";
import { ClientWorkload } from "./workload";

const ClientPasskeys = lazy(() => import("./passkeys"));
const ClientKeycloak = lazy(() => import("./keycloak"));

// needing makes a form read-only for somebody who may not take the action.
const needing = (client: Editable<Client>, action: string) => ({ ...client, allowed: client.allowed && allows(client.row, action) });

export function ConnectTab({ client }: { client: Editable<Client> }) {
	const { row } = client;
	const rules = needing(client, "administer_client");
	return (
		<>
			<LastSignIn client={row} />
			<DeviceFindings client={row} />
			<div className="columns">
				<Card title="How to connect">
					<Snippets client={row} />
				</Card>
				<div className="fields">
					{usesOAuth(row) && row.redirect_uris.length > 0 && <Redirects client={client} />}
					{row.saml && <SAMLSettings client={rules} />}
					{row.protocol && !isAPI(row) && (
						<EditCard title="Networks" of={rules} read={readNetworks}>
							{(row) => <NetworksField protocol={row.protocol ?? undefined} linux={!!row.linux} client={row} />}
						</EditCard>
					)}
					<Card title="Credentials">
						<Facts
							facts={[
								[row.saml ? "Entity ID" : "Client ID", row.client_id],
								["Authentication", !row.saml && proofOf(row)],
								["Old secret", row.previous_secret_until && `Works until ${exactly(row.previous_secret_until)}`],
								["Created", exactly(row.created_at)],
							]}
						/>
						<NewSecret client={row} />
					</Card>
					{row.client_type === "confidential" && <OtherCredentials client={rules} />}
				</div>
			</div>
			{isAPI(row) && <Folds sections={[{ id: "gateway", title: "Gateway", changed: "", usual: "Let nginx, Caddy or Traefik check the tokens", content: <Card title="Configuration of the gateway"><ProxyConfig client={row} /></Card> }]} />}
		</>
	);
}

function OtherCredentials({ client }: { client: Editable<Client> }) {
	const { row } = client;
	const id = row.client_id;
	const changes = changesOf(row);
	const canReplaceSecret = usesOAuth(row) || isAPI(row);
	const getsOwnTokens = row.grant_types.includes("client_credentials");
	const keyCount = api.useQuery("get", "/api/v1/admin/clients/{id}/api-keys", { params: { path: { id } } }, { enabled: getsOwnTokens }).data?.api_keys.length;
	return (
		<Folds
			sections={[
				canReplaceSecret && { id: "keys", title: "Key or certificate", changed: changes.proof, usual: "Can replace the secret", content: <ClientKeys client={client} /> },
				canReplaceSecret && { id: "workload", title: "Workload identity", changed: changes.workload, usual: "Can replace the secret in Kubernetes or a CI job", content: <ClientWorkload client={client} /> },
				getsOwnTokens && { id: "api-keys", title: "API keys", changed: summaryOf(keyCount && counted(keyCount, "key")), usual: "For programs that can't request tokens", content: <APIKeys id={id} of={row} service /> },
				{ id: "credentials", title: "All credentials", changed: "", usual: "Who created each of them, and when", content: <AllCredentials id={id} service /> },
			]}
		/>
	);
}

export function AccessTab({ client }: { client: Editable<Client> }) {
	const may = useMay();
	const { row } = client;
	const rules = needing(client, "administer_client");
	const changes = changesOf(row);
	const report = may("read:users") && <Report id={row.client_id} />;
	if (row.protocol === "scim") {
		return <ScopesAndAudiences client={client} />;
	}
	if (isAPI(row)) {
		return (
			<div className="columns">
				<div className="fields">
					<APIAudience client={rules} />
					<AccessRules client={rules} />
					<APIRoutes client={needing(client, "open_client")} />
					<APIKeyMakers client={needing(client, "open_client")} />
				</div>
				{report}
			</div>
		);
	}
	if (kindOf(row).id === "service") {
		const people = (
			<div className="split">
				<AccessRules client={rules} />
				{report}
			</div>
		);
		return (
			<>
				<ScopesAndAudiences client={client} />
				<Folds sections={[{ id: "people", title: "Who can use it", changed: changes.access, usual: "Everybody. A limit would also keep out other services", content: people }]} />
			</>
		);
	}
	return (
		<div className="columns">
			<div className="fields">
				<AccessRules client={rules} />
				{row.protocol && <ProtocolSettings client={rules} />}
				<Folds sections={[(usesOAuth(row) || !!changes.scopes) && { id: "scopes", title: "Scopes and audiences", changed: changes.scopes, usual: "Needed if the application calls an API", content: <ScopesAndAudiences client={client} /> }]} />
			</div>
			{report}
		</div>
	);
}

function ProtocolSettings({ client }: { client: Editable<Client> }) {
	const protocol = client.row.protocol ?? undefined;
	const linux = !!client.row.linux;
	return (
		<EditCard title={linux ? "Logins and sudo" : protocol === "ldap" ? "Passwords" : "Passwords, VLANs and Wi-Fi"} of={client} read={(entered) => readProtocol(entered, protocol, linux)}>
			{(row) => <ProtocolFields protocol={protocol} linux={linux} client={row} />}
		</EditCard>
	);
}

export function SettingsTab({ client }: { client: Editable<Client> }) {
	const { row } = client;
	const rules = needing(client, "administer_client");
	const changes = changesOf(row);
	const oauth = usesOAuth(row);
	const hasLook = row.redirect_uris.length > 0 && allows(row, "set_client_look");
	const look = api.useQuery("get", "/api/v1/admin/clients/{id}/look", { params: { path: { id: row.client_id } } }, { enabled: hasLook }).data;
	const hasSecurity = oauth || isAPI(row) || row.is_trusted || (!!row.saml && !!changes.security);
	return (
		<>
			<General client={client} />
			<Folds
				sections={[
					hasLook && { id: "look", title: "Logo and color", changed: summaryOf(look?.logo && "Its own logo", look?.color), usual: "Same as on all sign-in pages", content: <ClientLook client={row} /> },
					oauth && { id: "sign-in", title: "Sign-in options", changed: changes.signIn, usual: "Defaults for grant types, PKCE and signing out", rare: !isForPeople(row), content: <SignIn client={client} /> },
					{ id: "claims", title: "Claims", changed: changes.claims, usual: "Only the standard claims", rare: !isForPeople(row) && !isAPI(row), content: <ClientClaims client={needing(client, "open_client")} /> },
					oauth && { id: "tokens", title: "Tokens", changed: changes.tokens, usual: "Default lifetimes and format, no caching", content: <Tokens client={client} /> },
					isAPI(row) && { id: "tokens", title: "Caching", changed: summaryOf(row.cache_lease && "Can cache token checks"), usual: "Asks Keystone about each request", content: <APICaching client={client} /> },
					hasSecurity && { id: "security", title: "Security", changed: changes.security, usual: "Any network, no separate rate limit", content: <Security client={rules} /> },
					!row.protocol && { id: "passkeys", title: "App passkeys", changed: changes.passkeys, usual: "No apps or other websites", rare: kindOf(row).id !== "native", content: <ClientPasskeys client={rules} /> },
					oauth && { id: "keycloak", title: "Keycloak", changed: changes.keycloak, usual: "For applications written for Keycloak", rare: true, content: <ClientKeycloak client={rules} /> },
				]}
			/>
		</>
	);
}

// ClientLook is what people see who come from the application to sign in.
function ClientLook({ client }: { client: Client }) {
	const path = { params: { path: { id: client.client_id } } };
	const query = api.useQuery("get", "/api/v1/admin/clients/{id}/look", path);
	const save = async (changed: { logo?: string; color?: string }) => {
		const { logo, color } = { ...(await must(call.GET("/api/v1/admin/clients/{id}/look", path))), ...changed };
		return must(call.PUT("/api/v1/admin/clients/{id}/look", { ...path, body: { logo, color } }));
	};
	return (
		<Card title="Sign-in page of this application">
			<Loaded query={query}>
				{(look) => <LookForm look={look} application={client.name} save={save} />}
			</Loaded>
		</Card>
	);
}

export function ActivityTab({ client }: { client: Client }) {
	const may = useMay();
	return (
		<div className="columns">
			<WhyRefused client={client} />
			<div className="fields">
				{isAPI(client) && may("read:audit") && <Refusals client={client.client_id} />}
				{may("read:audit") && <History id={client.client_id} isClient />}
			</div>
		</div>
	);
}

// WhyRefused has separate fields for a person and a token, because a name goes into the address and a token must not.
function WhyRefused({ client }: { client: Client }) {
	const may = useMay();
	const address = useAddress();
	const [explainsPeople, explainsTokens] = [may("read:users"), (usesOAuth(client) || isAPI(client)) && may("admin:tokens")];
	const [wantsToken, setWantsToken] = useState(address.get("tab") === "explain-token" || (!isForPeople(client) && !address.get("explain")));
	if (!explainsPeople && !explainsTokens) {
		return null;
	}
	return (
		<Card title="Why was this refused?">
			{explainsPeople && explainsTokens && (
				<div className="pair" role="radiogroup" aria-label="What was refused">
					<Check type="radio" name="refused" label="A person" checked={!wantsToken} onChange={() => setWantsToken(false)} />
					<Check type="radio" name="refused" label="A token" checked={wantsToken} onChange={() => setWantsToken(true)} />
				</div>
			)}
			{explainsTokens && (wantsToken || !explainsPeople) ? <ExplainToken client={client.client_id} /> : <ExplainAccess client={client.client_id} />}
		</Card>
	);
}
