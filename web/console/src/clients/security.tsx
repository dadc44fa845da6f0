import { type Editable, EditCard } from "../ui/edit";
import { Check, type Entered, Field, invalid, Lines } from "../ui/form";
import type { Client } from "./client";
import { isAPI } from "./kinds";

function readSecurity(entered: Entered): Partial<Client> {
	return {
		is_trusted: entered.checked("is_trusted"),
		allowed_ips: entered.words("allowed_ips"),
		rate_limit_per_minute: entered.number("rate_limit_per_minute"),
		rate_limit_per_hour: entered.number("rate_limit_per_hour"),
		require_pushed_authorization_requests: entered.checked("require_pushed_authorization_requests"),
		dpop_bound_access_tokens: entered.checked("dpop_bound_access_tokens"),
		tls_client_certificate_bound_access_tokens: entered.checked("tls_client_certificate_bound_access_tokens"),
	};
}

const readKeys = (entered: Entered): Partial<Client> => ({
	jwks_uri: entered.text("jwks_uri"),
	jwks: keySet(entered.text("jwks")),
	tls_client_auth_name: entered.text("tls_client_auth_name"),
	tls_client_auth_thumbprints: entered.words("tls_client_auth_thumbprints").map(thumbprint),
});

function keySet(text: string): Client["jwks"] {
	if (!text) {
		return null as unknown as undefined; // null removes the keys
	}
	try {
		return JSON.parse(text);
	} catch {
		throw invalid("jwks", 'this is not valid JSON. Enter a JWK Set, such as {"keys": [...]}');
	}
}

// thumbprint takes what openssl prints, hexadecimal digits with colons, beside the base64url of RFC 8705.
function thumbprint(text: string): string {
	const digits = text.replace(/^.*=(?=[0-9A-F]{2}:)|:/gi, "");
	if (!/^[0-9a-f]{64}$/i.test(digits)) {
		return text;
	}
	return btoa(String.fromCharCode(...digits.match(/../g)!.map((pair) => Number.parseInt(pair, 16))))
		.replaceAll("+", "-")
		.replaceAll("/", "_")
		.replace("=", "");
}

// Security is what limits a client and its tokens.
export function Security({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Security" of={client} read={readSecurity}>
			{(client) => <SecurityFields client={client} />}
		</EditCard>
	);
}

function SecurityFields({ client }: { client: Client }) {
	return (
		<>
			<Lines label="Allowed networks" name="allowed_ips" values={client.allowed_ips} placeholder="10.0.0.0/8" hint="The client can call Keystone, and use its API keys at a reverse proxy, only from these networks. Leave this empty to allow all networks. This setting doesn't limit where people sign in." />
			<div className="pair">
				<Field label="Requests per minute" name="rate_limit_per_minute" type="number" min={0} defaultValue={client.rate_limit_per_minute} hint="0: no separate limit" />
				<Field label="Requests per hour" name="rate_limit_per_hour" type="number" min={0} defaultValue={client.rate_limit_per_hour} hint="0: no separate limit" />
			</div>
			{!isAPI(client) && <TokenProtections client={client} />}
		</>
	);
}

function TokenProtections({ client }: { client: Client }) {
	return (
		<>
			<Check label="Trusted" name="is_trusted" defaultChecked={client.is_trusted} hint="The client can introspect every token, check other people's permissions, and get tokens with administrators' permissions." />
			<Check
				label="Authorization requests must be pushed (PAR)"
				name="require_pushed_authorization_requests"
				defaultChecked={client.require_pushed_authorization_requests}
				hint="The client sends the request's parameters directly to Keystone. This protects them from being read or changed in the browser."
			/>
			<Check label="Bind tokens to a key (DPoP)" name="dpop_bound_access_tokens" defaultChecked={client.dpop_bound_access_tokens} hint="A stolen token is useless without the key." />
			<Check
				label="Bind tokens to the TLS certificate"
				name="tls_client_certificate_bound_access_tokens"
				defaultChecked={client.tls_client_certificate_bound_access_tokens}
				hint="A stolen token is useless without the certificate."
			/>
		</>
	);
}

export function ClientKeys({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Key or certificate" of={client} read={readKeys}>
			{(client) => (
				<>
					<p className="quiet">Instead of a secret, the client can authenticate with its own keys or a TLS certificate. Enter one of the following.</p>
					<Field label="URL of the client's public keys" name="jwks_uri" type="url" defaultValue={client.jwks_uri} placeholder="https://app.example.com/jwks.json" />
					<Lines label="Public keys" name="jwks" values={client.jwks && [JSON.stringify(client.jwks, null, 2)]} placeholder='{"keys": [...]}' hint="As a JWK Set." />
					<Field
						label="Subject or SAN of the client's certificate"
						name="tls_client_auth_name"
						defaultValue={client.tls_client_auth_name}
						placeholder="DNS:billing.internal"
						hint="Enter a subject alternative name, such as DNS:billing.internal, or the whole subject, such as CN=billing,O=Example. The certificate must come from a certificate authority that is listed in the setting KEYSTONE_MTLS_CA."
					/>
					<Lines
						label="Thumbprints of the client's certificates"
						name="tls_client_auth_thumbprints"
						values={client.tls_client_auth_thumbprints}
						hint="SHA-256 fingerprints, as printed by openssl x509 -noout -fingerprint -sha256. One per line."
					/>
				</>
			)}
		</EditCard>
	);
}

const proofs = {
	none: "None (public client)",
	workload: "With a token from the platform that the client runs on, such as Kubernetes",
	ownKeys: "With its own keys",
	certificate: "With a TLS certificate",
	secret: "With a secret",
};

// credentialOf returns the kind of credential with which a client authenticates.
export function credentialOf(client: Client): keyof typeof proofs {
	if (client.client_type === "public") {
		return "none";
	}
	if (client.workload) {
		return "workload";
	}
	if (client.jwks || client.jwks_uri) {
		return "ownKeys";
	}
	return client.tls_client_auth_name || client.tls_client_auth_thumbprints?.length ? "certificate" : "secret";
}

// proofOf says how a client authenticates.
export const proofOf = (client: Client) => proofs[credentialOf(client)];
