import { useState } from "react";
import { base } from "../api/base";
import { api, type Schemas } from "../api/client";
import { useMay } from "../api/may";
import { Snippet } from "../ui/copy";
import { Select } from "../ui/form";
import { Note, Skeleton } from "../ui/state";
import type { Client } from "./client";
import { useDefaultAudience } from "./defaultaudience";
import { isAPI } from "./kinds";
import { credentialOf } from "./security";

// Purpose decides which code is shown. An API only checks tokens, but a service can do both.
type Purpose = "api" | "caller";

const issuer = location.origin + base;
const quoted = (text: string) => JSON.stringify(text);
const forShell = (text: string) => `'${text.replaceAll("'", "'\\''")}'`;
const isLoopback = (url: string) => /^https?:\/\/(localhost|127\.[\d.]+|\[::1\])([:/]|$)/.test(url);

// nodeURLs is empty for a single node, and for nodes behind a proxy: a service could not reach those, or only without TLS.
function nodeURLs(nodes: Schemas["Node"][]): string[] {
	const urls = nodes.flatMap(({ http }) => (http ? [`${http.includes("://") ? "" : "http://"}${http}${base}`] : []));
	const isUsable = (url: string) => (url.startsWith("https:") || issuer.startsWith("http:")) && (!isLoopback(url) || isLoopback(issuer));
	return urls.length > 1 && urls.every(isUsable) ? urls : [];
}

const tokenFile = "/var/run/keystone/token";

// credentialCode returns the part of each example that authenticates the client.
function credentialCode(client: Client) {
	const id = encodeURIComponent(client.client_id);
	if (client.workload) {
		return {
			js: `tokenFile: "${tokenFile}"`,
			python: `token_file="${tokenFile}"`,
			pythonImport: "",
			go: `TokenFile:    "${tokenFile}"`,
			curl: `-d ${forShell(`client_id=${id}`)} \\\n  -d client_assertion_type=urn:ietf:params:oauth:client-assertion-type:jwt-bearer \\\n  --data-urlencode client_assertion@${tokenFile}`,
		};
	}
	return {
		js: "clientSecret: process.env.CLIENT_SECRET",
		python: 'client_secret=os.environ["CLIENT_SECRET"]',
		pythonImport: "import os\n",
		go: 'ClientSecret: os.Getenv("CLIENT_SECRET")',
		curl: `-u ${forShell(`${id}:${client.client_secret ?? "THE_SECRET"}`)}`,
	};
}

// Tokens that pass through a third party's client never have the default audience.
const audienceOf = (client: Client, byDefault: string) => client.audiences[0] ?? (client.first_party ? byDefault : client.client_id);

function NoAudience({ client }: { client: Client }) {
	return (
		<Note>
			{client.first_party
				? "This service has no audience of its own, so it also accepts tokens that were issued for other applications. To prevent that, add an audience"
				: `This service has no audience yet. Add the audience “${client.client_id}”`}{" "}
			under “Scopes and audiences”, both here and in each application that calls the service.
		</Note>
	);
}

// examplesFor returns code for each purpose, by language.
function examplesFor(client: Client, addresses: string[], defaultAudience: string): Record<Purpose, Record<string, string>> {
	const [id, audience, urls] = [quoted(client.client_id), quoted(audienceOf(client, defaultAudience)), addresses.map(quoted).join(", ")];
	const ifCaching = (line: string) => (client.cache_lease ? `\n${line}` : "");
	const credential = credentialCode(client);
	const curl = (path: string, form: string) => `curl ${issuer}${path} \\\n  ${credential.curl} \\\n  -d ${form}`;
	const js = `  urls: [${urls}],\n  clientId: ${id},\n  ${credential.js},`;
	const python = `    [${urls}],\n    client_id=${id},\n    ${credential.python},`;
	return {
		api: {
			"Node.js": `import { createIntrospector, requireToken } from "@keystone-auth/sdk";

const tokens = createIntrospector({
${js}
  audience: ${audience},${ifCaching("  cacheLease: true,")}
});
app.use(requireToken(tokens)); // Express`,
			Python: `${credential.pythonImport}from keystone_auth import Introspector

tokens = Introspector(
${python}
    audience=${audience},${ifCaching("    cache_lease=True,")}
)
caller = tokens.verify(token)`,
			Go: `// import "github.com/keystone-auth/keystone/client"
tokens, err := client.NewIntrospector(client.IntrospectorConfig{
	URLs:         []string{${urls}},
	ClientID:     ${id},
	${credential.go},
	Audience:     ${audience},${ifCaching("\tCacheLease:   true,")}
})
if err != nil {
	log.Fatal(err)
}
defer tokens.Close()
http.Handle("/", tokens.Require()(handler))`,
			curl: curl("/oauth2/introspect", "token=THE_TOKEN"),
		},
		caller: {
			curl: curl("/oauth2/token", "grant_type=client_credentials"),
			"Node.js": `import { createServiceTokens } from "@keystone-auth/sdk";

const tokens = createServiceTokens({
${js}
});
const headers = { Authorization: "Bearer " + (await tokens.token()) };`,
			Python: `${credential.pythonImport}import httpx
from keystone_auth import ServiceTokens

tokens = ServiceTokens(
${python}
)
api = httpx.Client(auth=tokens)`,
		},
	};
}

const tasks: Record<Purpose, string> = { api: "Check tokens", caller: "Get a token" };

// ServiceCode is what a developer pastes into an API or a service.
export function ServiceCode({ client }: { client: Client }) {
	const cluster = api.useQuery("get", "/api/v1/admin/cluster", {}, { enabled: useMay()("read:cluster") });
	const defaultAudience = useDefaultAudience();
	const [purpose, setPurpose] = useState<Purpose>(isAPI(client) || client.cache_lease ? "api" : "caller");
	const [wanted, setWanted] = useState("");
	const credential = credentialOf(client);
	if (credential === "ownKeys" || credential === "certificate") {
		return (
			<>
				<Snippet label="Settings for your OAuth library" text={`issuer: ${issuer}\nclient ID: ${client.client_id}\nauthentication: ${credential === "ownKeys" ? "private_key_jwt" : "mutual TLS"}`} />
				<p className="hint">
					The{" "}
					<a href={`${base}/docs/guide/connect/service-credentials.html#keys-and-certificates`} target="_blank" rel="noreferrer">
						manual
					</a>{" "}
					has examples for keys and certificates.
				</p>
			</>
		);
	}
	if (cluster.isLoading || defaultAudience === undefined) {
		return <Skeleton size="16rem" />;
	}
	const nodes = nodeURLs(cluster.data?.nodes ?? []);
	const examples = Object.entries(examplesFor(client, nodes.length > 0 ? nodes : [issuer], defaultAudience)[purpose]);
	const [language, code] = examples.find(([name]) => name === wanted) ?? examples[0]!;
	return (
		<>
			<div className="pair">
				{!isAPI(client) && <Select label="Task" name="task" options={Object.entries(tasks)} value={purpose} onChange={({ target }) => setPurpose(target.value as Purpose)} />}
				<Select label="Language" name="language" options={examples.map(([name]) => [name, name])} value={language} onChange={({ target }) => setWanted(target.value)} />
			</div>
			<Snippet label={tasks[purpose]} text={code} />
			{purpose === "api" && client.audiences.length === 0 && <NoAudience client={client} />}
			{client.workload && <p className="hint">Replace {tokenFile} with the file in which the platform puts its token.</p>}
			{language !== "curl" && (
				<p className="hint">
					{nodes.length > 0 ? "The SDK switches to another node if one fails. With HTTPS, each address must match its node's certificate." : "If the service can reach several nodes directly, list all their addresses."} The{" "}
					<a href={`${base}/docs/guide/connect/check-tokens.html`} target="_blank" rel="noreferrer">
						manual
					</a>{" "}
					says how to install the SDK.
				</p>
			)}
		</>
	);
}
