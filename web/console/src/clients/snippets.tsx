import { lazy, Suspense } from "react";
import { base } from "../api/base";
import { Snippet } from "../ui/copy";
import type { Client } from "./client";
import { kindOf } from "./kinds";
import { ProxyConfig } from "./proxy";
import { SAMLValues } from "./saml";
import { DirectoryValues } from "./scim";
import { credentialOf } from "./security";
import { ServiceCode } from "./servicecode";

const MobileSnippets = lazy(() => import("./mobile"));
const ProtocolValues = lazy(() => import("./protocolvalues"));

// Snippets are what a developer pastes to use the client. The secret is in them only when it was just made.
export function Snippets({ client, system }: { client: Client; system?: "android" | "ios" }) {
	if (system) {
		return (
			<Suspense>
				<MobileSnippets client={client} system={system} />
			</Suspense>
		);
	}
	const issuer = location.origin + base;
	const id = client.client_id;
	const [redirect = ""] = client.redirect_uris;
	const environment = (client.environment ?? []).filter((line) => credentialOf(client) === "secret" || !line.startsWith("OIDC_CLIENT_SECRET="));
	switch (kindOf(client).id) {
		case "ldap":
		case "linux":
		case "radius":
			return (
				<Suspense>
					<ProtocolValues client={client} />
				</Suspense>
			);
		case "scim":
			return <DirectoryValues client={client} />;
		case "saml":
			return <SAMLValues />;
		case "proxy":
			return <ProxyConfig client={client} />;
		case "api":
		case "service":
			return <ServiceCode client={client} />;
		case "web":
			return (
				<Snippet
					label="Settings for your OpenID Connect library"
					text={environment.join("\n")}
				/>
			);
		case "spa":
			return (
				<Snippet
					label="With oidc-client-ts"
					text={`import { UserManager } from "oidc-client-ts";\n\nconst login = new UserManager({\n  authority: "${issuer}",\n  client_id: "${id}",\n  redirect_uri: "${redirect}",\n  scope: "openid profile email",\n});\nawait login.signinRedirect();`}
				/>
			);
		case "native":
			return (
				<>
					<Snippet label="Settings for AppAuth" text={`issuer: ${issuer}\nclient ID: ${id}\nredirect URI: ${redirect}\nscopes: openid profile email offline_access`} />
					<details>
						<summary>Code for Android</summary>
						<Snippets client={client} system="android" />
					</details>
					<details>
						<summary>Code for iOS</summary>
						<Snippets client={client} system="ios" />
					</details>
				</>
			);
	}
}
