import { useState } from "react";
import { api, call, must } from "../api/client";
import { useMay } from "../api/may";
import { Snippet } from "../ui/copy";
import { type Editable, EditCard, type Versioned } from "../ui/edit";
import { Check, type Entered, Field, Form, invalid, Lines, Select } from "../ui/form";
import { Pairs } from "../ui/pairs";
import { Loaded, Note } from "../ui/state";
import { AccessFields, readAccess } from "./access";
import type { Client } from "./client";
import { FirstParty, InsecureRedirects } from "./settings";

const largest = 256 * 1024;

// NewSAML makes a client of an application that uses SAML, mostly from the metadata that the application publishes.
export function NewSAML({ back, done }: { back: () => void; done: (client: Client) => void }) {
	const [from, choose] = useState("url");
	return (
		<Form
			submit="Create application"
			cancel={back}
			done={done}
			send={async (entered) => {
				const file = entered.file("saml.metadata");
				if (file && file.size > largest) {
					throw { error_description: "The file is larger than 256 KB. Choose the metadata of one application." };
				}
				return must(
					call.POST("/api/v1/admin/clients", {
						body: {
							name: entered.text("name"),
							allow_insecure_redirects: entered.checked("allow_insecure_redirects"),
							first_party: entered.checked("first_party"),
							...readAccess(entered),
							...(from === "none" && { client_id: entered.text("client_id"), redirect_uris: entered.lines("redirect_uris") }),
							saml: { metadata_url: entered.text("saml.metadata_url") || undefined, metadata: await file?.text() },
						},
					}),
				);
			}}
		>
			<Select
				label="Metadata of the application"
				name="from"
				value={from}
				onChange={(event) => choose(event.target.value)}
				options={[
					["url", "Fetch it from a URL"],
					["file", "Upload a file"],
					["none", "Enter the application's addresses by hand instead"],
				]}
			/>
			{from === "url" && <Field key="url" label="Address of the metadata" name="saml.metadata_url" type="url" required placeholder="https://wiki.example.com/saml/metadata" />}
			{from === "file" && <Field key="file" label="File" name="saml.metadata" type="file" required accept=".xml,text/xml,application/xml,application/samlmetadata+xml" />}
			{from === "none" && (
				<>
					<Field label="Entity ID" name="client_id" required placeholder="https://wiki.example.com/saml" hint="Some applications call this value the audience or the issuer." />
					<Lines label="Assertion consumer service (ACS)" name="redirect_uris" placeholder="https://wiki.example.com/saml/acs" hint="People return here after signing in. One address per line." />
				</>
			)}
			<Field label="Name" name="name" hint="People see this name when they sign in. Leave this empty to use the application's host name." />
			<InsecureRedirects />
			<FirstParty checked />
			<AccessFields />
		</Form>
	);
}

// SAMLValues are what to enter at the application.
export function SAMLValues() {
	const may = useMay();
	const query = api.useQuery("get", "/api/v1/admin/saml", {}, { enabled: may("read:keys") });
	if (!may("read:keys")) {
		return <p className="quiet">To see the values for the application's SAML settings, you need the permission “read:keys”. Ask another administrator for these values.</p>;
	}
	return (
		<section aria-labelledby="saml">
			<h3 id="saml">Values to copy into the application's SAML settings</h3>
			<Loaded query={query} size="20rem">
				{(provider) => (
					<>
						<Snippet label="Metadata URL (contains everything below)" text={provider.metadata_url} />
						<Snippet label="Entity ID (issuer)" text={provider.entity_id} />
						<Snippet label="Single sign-on URL" text={provider.sign_on_url} />
						<Snippet label="Single logout URL" text={provider.logout_url} />
						{provider.certificates.map(({ certificate, status }) => (
							<Snippet key={certificate} label={status === "signing" ? "Certificate" : "Next certificate"} text={certificate.trim()} />
						))}
					</>
				)}
			</Loaded>
		</section>
	);
}

type SAML = NonNullable<Client["saml"]>;

const nameIDs: [string, string][] = [
	["", "The format that the application requests"],
	["persistent", "Persistent ID for this application"],
	["email", "Email address"],
	["username", "Username"],
	["transient", "New ID for each session"],
];

// An application without attributes of its own gets these. The form begins with them, or adding one would take them away.
const usualAttributes = Object.fromEntries(["email", "name", "given_name", "family_name", "preferred_username"].map((claim) => [claim, claim]));

const claims = [...Object.keys(usualAttributes), "groups", "phone_number", "locale", "sub"];

function certificatesOf(text: string): string[] {
	const pem = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
	if (text.replace(pem, "").trim()) {
		throw invalid("certificates", "each certificate must begin with -----BEGIN CERTIFICATE----- and end with -----END CERTIFICATE-----");
	}
	return (text.match(pem) ?? []).map((certificate) => `${certificate.replaceAll("\r", "")}\n`);
}

// The form has the members of saml side by side with the client's, so that two people can change different ones at the same time.
type Flat = SAML & Pick<Client, "redirect_uris" | "allow_insecure_redirects">;

const read = (entered: Entered): Flat => ({
	redirect_uris: entered.lines("redirect_uris"),
	allow_insecure_redirects: entered.checked("allow_insecure_redirects"),
	name_id: (entered.text("name_id") || undefined) as SAML["name_id"],
	attributes: entered.pairs("attributes"),
	logout_uri: entered.text("logout_uri"),
	logout_binding: entered.text("logout_uri") ? (entered.text("logout_binding") as SAML["logout_binding"]) : undefined,
	logout_response_uri: entered.text("logout_response_uri") || undefined,
	certificates: certificatesOf(entered.text("certificates")),
	require_signed_requests: entered.checked("require_signed_requests"),
	idp_initiated: entered.checked("idp_initiated"),
});

function flatten(client: Editable<Client>): Editable<Flat> {
	const flat = ({ row, version }: Versioned<Client>) => ({ row: { attributes: usualAttributes, ...row.saml, redirect_uris: row.redirect_uris, allow_insecure_redirects: row.allow_insecure_redirects }, version });
	return {
		...flat(client),
		allowed: client.allowed,
		latest: async () => flat(await client.latest()),
		async save({ redirect_uris, allow_insecure_redirects, ...changed }, version) {
			const { attributes = {}, ...saml } = { ...(await client.latest()).row.saml, ...changed };
			return client.save({ redirect_uris, allow_insecure_redirects, saml: { ...saml, attributes: Object.keys(attributes).length > 0 ? attributes : undefined } }, version);
		},
	};
}

function MissingAttributes({ client }: { client: Client }) {
	const sent = { ...(client.saml?.attributes ?? usualAttributes), ...client.claims };
	const missing = client.saml?.required_attributes?.filter((name) => !Object.hasOwn(sent, name)) ?? [];
	return missing.length > 0 && <Note tone="warn">Keystone doesn’t send these attributes, which the application requires: {missing.join(", ")}. Add them here or as claims.</Note>;
}

// SAMLSettings are how an application uses SAML.
export function SAMLSettings({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="SAML" of={flatten(client)} read={read}>
			{(saml) => (
				<>
					<Lines label="Assertion consumer service (ACS)" name="redirect_uris" values={saml.redirect_uris} hint="People return here after signing in. One address per line." />
					<InsecureRedirects checked={saml.allow_insecure_redirects} />
					<Select label="Name ID" name="name_id" options={nameIDs} defaultValue={saml.name_id} hint="The application identifies people by this value. If you change this setting, the application may treat existing accounts as new ones." />
					<Pairs
						legend="Attributes"
						name="attributes"
						values={saml.attributes}
						columns={["Attribute", "Claim"]}
						add="Add an attribute"
						suggestions={[...Object.keys(client.row.claims ?? {}), ...claims]}
						hint="Enter the attribute name that the application expects, and the claim that supplies its value. If you add no attributes, the application gets the default attributes: email, name, given_name, family_name and preferred_username."
					/>
					<MissingAttributes client={client.row} />
					<div className="pair">
						<Field label="Single logout service" name="logout_uri" type="url" defaultValue={saml.logout_uri} />
						<Select
							label="Logout binding"
							name="logout_binding"
							defaultValue={saml.logout_binding}
							options={[
								["redirect", "HTTP-Redirect"],
								["post", "HTTP-POST"],
							]}
						/>
					</div>
					<Field label="URL for logout responses" name="logout_response_uri" type="url" defaultValue={saml.logout_response_uri} hint="Fill this in only if the application receives logout responses at a different address." />
					<Lines label="Certificates of the application" name="certificates" values={saml.certificates} hint="In PEM format. Keystone uses these certificates to verify the application's signed requests." />
					<Check label="Requests must be signed" name="require_signed_requests" defaultChecked={saml.require_signed_requests} />
					<Check label="Allow IdP-initiated sign-in" name="idp_initiated" defaultChecked={saml.idp_initiated} hint="People can open the application from their account page. Use this for applications that send no SAML requests, such as the AWS console." />
				</>
			)}
		</EditCard>
	);
}
