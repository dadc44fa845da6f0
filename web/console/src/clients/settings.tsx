import { scopeSource } from "../api/sources";
import { insecureRedirectsLabel, wildcardRedirectsLabel } from "../api/wording";
import { type Editable, EditCard } from "../ui/edit";
import { Check, type Entered, Field, Lines, Select, Several } from "../ui/form";
import { Picker } from "../ui/picker";
import { Audiences } from "./audiences";
import { CacheLease } from "./cachelease";
import type { Client } from "./client";
import { kindOf } from "./kinds";

export const FirstParty = ({ checked }: { checked: boolean }) => (
	<Check label="First-party application (skips the consent page)" name="first_party" defaultChecked={checked} hint="Keystone doesn't ask people for consent before this application gets their data. Turn this off for third-party applications." />
);

const readGeneral = (entered: Entered) => ({
	name: entered.text("name"),
	description: entered.text("description"),
	website_url: entered.text("website_url"),
	contact_email: entered.text("contact_email"),
	first_party: entered.checked("first_party"),
});

export function General({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Name and owner" of={client} read={readGeneral}>
			{(client) => (
				<>
					<Field label="Name" name="name" defaultValue={client.name} required />
					<Field label="Description" name="description" defaultValue={client.description} />
					<div className="pair">
						<Field label="Website" name="website_url" type="url" defaultValue={client.website_url} placeholder="https://app.example.com" />
						<Field label="Owner's email address" name="contact_email" type="email" defaultValue={client.contact_email} />
					</div>
					{client.protocol ? <input type="hidden" name="first_party" value="on" /> : <FirstParty checked={client.first_party} />}
				</>
			)}
		</EditCard>
	);
}

export const grantTypes: { value: Client["grant_types"][number]; label: string; about: string }[] = [
	{ value: "authorization_code", label: "Authorization code", about: "People sign in on Keystone's pages." },
	{ value: "refresh_token", label: "Refresh token", about: "People stay signed in after their access token expires." },
	{ value: "client_credentials", label: "Client credentials", about: "The client gets tokens in its own name." },
	{ value: "urn:ietf:params:oauth:grant-type:device_code", label: "Device code", about: "For TVs and command-line tools. People confirm the sign-in in a separate browser." },
	{ value: "urn:ietf:params:oauth:grant-type:token-exchange", label: "Token exchange", about: "A service calls another service on behalf of a person." },
	{ value: "password", label: "Password", about: "The application sees people's passwords. Use this only for older programs." },
];

export function InsecureRedirects({ checked }: { checked?: boolean | null }) {
	return <Check label={insecureRedirectsLabel} name="allow_insecure_redirects" defaultChecked={checked ?? false} hint="Traffic to http:// addresses is not encrypted. An attacker who reads that traffic can impersonate people at this application." />;
}

export function OpenPaths({ paths }: { paths?: string[] | null }) {
	return <Lines label="Open paths" name="open_paths" values={paths ?? []} placeholder="/api/" hint="Everybody can reach these paths without a sign-in or token. One path per line. If a path ends with a slash, all paths below it are open too." />;
}

const readRedirects = (entered: Entered) => ({
	redirect_uris: entered.lines("redirect_uris"),
	allow_insecure_redirects: entered.checked("allow_insecure_redirects"),
	allow_wildcard_redirects: entered.checked("allow_wildcard_redirects"),
	...(entered.has("has_open_paths") && { open_paths: entered.lines("open_paths") }),
});

function RedirectFields({ client }: { client: Client }) {
	return (
		<>
			<Lines label="Redirect URIs" name="redirect_uris" values={client.redirect_uris} hint="People return here after signing in. One address per line." />
			<InsecureRedirects checked={client.allow_insecure_redirects} />
			<Check label={wildcardRedirectsLabel} name="allow_wildcard_redirects" defaultChecked={client.allow_wildcard_redirects ?? false} hint="Every page that matches such an address can receive people's authorization codes." />
			{(kindOf(client).id === "proxy" || Boolean(client.open_paths?.length)) && (
				<>
					<input type="hidden" name="has_open_paths" />
					<OpenPaths paths={client.open_paths} />
				</>
			)}
		</>
	);
}

export function Redirects({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Addresses" of={client} read={readRedirects}>
			{(client) => <RedirectFields client={client} />}
		</EditCard>
	);
}

const readSignIn = (entered: Entered) => ({
	grant_types: entered.all("grant_types") as Client["grant_types"],
	...(entered.has("redirect_uris") && readRedirects(entered)),
	require_pkce: entered.checked("require_pkce"),
	post_logout_redirect_uris: entered.lines("post_logout_redirect_uris"),
	backchannel_logout_uri: entered.text("backchannel_logout_uri"),
	keep_sessions: entered.checked("keep_sessions"),
});

export function SignIn({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Sign-in options" of={client} read={readSignIn}>
			{(client) => (
				<>
					{client.redirect_uris.length === 0 && <RedirectFields client={client} />}
					<Check label="Require PKCE" name="require_pkce" defaultChecked={client.require_pkce} hint="With PKCE, a stolen authorization code is useless. Turn this off only for an application that does not support PKCE." />
					<Several legend="Grant types" name="grant_types" chosen={client.grant_types} options={grantTypes.filter(({ value }) => client.client_type !== "public" || value !== "client_credentials")} />
					<Lines label="Post-logout redirect URIs" name="post_logout_redirect_uris" values={client.post_logout_redirect_uris} hint="People can return here after signing out." />
					<Field
						label="Back-channel logout URI"
						name="backchannel_logout_uri"
						type="url"
						defaultValue={client.backchannel_logout_uri}
						hint="Keystone calls this address when somebody signs out, so that the application can end its session too."
					/>
					<Check label="Keep sessions when the Keystone sign-in expires" name="keep_sessions" defaultChecked={client.keep_sessions ?? false} hint="For applications that people stay in for weeks, such as chat. Sessions then last as long as refresh tokens. A lock-down still ends them." />
				</>
			)}
		</EditCard>
	);
}

const readScopes = (entered: Entered) => ({
	scopes: entered.all("scopes"),
	...(entered.has("asks") && { requestable_scopes: entered.all("requestable_scopes") }),
	audiences: entered.words("audiences"),
});

export function ScopesAndAudiences({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Scopes and audiences" of={client} read={readScopes}>
			{(client) => (
				<>
					<Picker legend="Client scopes" name="scopes" source={scopeSource} chosen={client.scopes} hint="These scopes apply to the client's own service tokens. People get their scopes through roles." />
					{!client.first_party && (
						<>
							<input type="hidden" name="asks" />
							<Picker legend="Scopes that the application can request" name="requestable_scopes" source={scopeSource} chosen={client.requestable_scopes} hint="The application can also request the standard OpenID Connect scopes." />
						</>
					)}
					<Audiences label="Audiences" values={client.audiences} hint="The APIs that accept this client's tokens. If the client also checks tokens, list its own audience too. If you leave this empty, the audience is Keystone itself." />
				</>
			)}
		</EditCard>
	);
}

const algorithms = ["ES256", "RS256", "PS256", "EdDSA"].map((name): [string, string] => [name, name]);

const readTokens = (entered: Entered) => ({
	...(entered.has("has_cache_lease") && { cache_lease: entered.checked("cache_lease") }),
	access_token_lifetime: entered.number("access_token_lifetime"),
	refresh_token_lifetime: entered.number("refresh_token_lifetime"),
	token_format: entered.text("token_format") as Client["token_format"],
	token_algorithm: entered.text("token_algorithm") as Client["token_algorithm"],
	id_token_signed_response_alg: entered.text("id_token_signed_response_alg") as Client["id_token_signed_response_alg"],
});

export function Tokens({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Tokens" of={client} read={readTokens}>
			{(client) => (
				<>
					{client.client_type !== "public" && (
						<>
							<input type="hidden" name="has_cache_lease" />
							<CacheLease checked={client.cache_lease ?? false} />
						</>
					)}
					<div className="pair">
						<Field label="Access token lifetime (seconds)" name="access_token_lifetime" type="number" min={0} defaultValue={client.access_token_lifetime} hint="0: cluster setting" />
						<Field label="Session lifetime (seconds)" name="refresh_token_lifetime" type="number" min={0} defaultValue={client.refresh_token_lifetime} hint="0: cluster setting" />
					</div>
					<div className="pair">
						<Select
							label="Token type"
							name="token_format"
							defaultValue={client.token_format}
							options={[
								["", "Cluster setting"],
								["at+jwt", "at+jwt (RFC 9068)"],
								["jwt", "JWT"],
							]}
							hint="Sets the typ header of access tokens. Choose “JWT” if a library, such as Spring Security, rejects “at+jwt”."
						/>
						<Select label="Access token signing algorithm" name="token_algorithm" defaultValue={client.token_algorithm} options={[["", "Cluster setting"], ...algorithms]} />
						<Select label="ID token signing algorithm" name="id_token_signed_response_alg" defaultValue={client.id_token_signed_response_alg} options={algorithms} />
					</div>
				</>
			)}
		</EditCard>
	);
}
