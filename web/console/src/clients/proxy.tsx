import { useState } from "react";
import { api } from "../api/client";
import { Snippet } from "../ui/copy";
import { type Entered, Field, invalid, Lines, Select } from "../ui/form";
import { Loaded } from "../ui/state";
import { AccessFields, readAccess } from "./access";
import type { Client } from "./client";
import { isAPI, proxyCallback } from "./kinds";
import { InsecureRedirects, OpenPaths } from "./settings";

// callbackOf makes a redirect URI of the address of a website.
const callbackOf = (address: string) => (address.includes("://") ? address : `https://${address}`).replace(/(\/\.keystone\/callback|\/+)$/, "") + proxyCallback;

export function readWebsites(entered: Entered) {
	const addresses = entered.lines("redirect_uris");
	if (addresses.length === 0) {
		throw invalid("redirect_uris", "needs at least one address");
	}
	return {
		redirect_uris: addresses.map(callbackOf),
		allow_insecure_redirects: entered.checked("allow_insecure_redirects"),
		open_paths: entered.lines("open_paths"),
		first_party: true,
		...readAccess(entered),
	};
}

// WebsiteFields are what a new website behind a proxy needs.
export function WebsiteFields() {
	return (
		<>
			<Lines label="Addresses of the website" name="redirect_uris" placeholder="https://app.example.com" hint="One address per line. If the website has an API on another host, add that address too." />
			<InsecureRedirects />
			<OpenPaths />
			<AccessFields />
		</>
	);
}

const proxies: [string, string][] = [
	["nginx", "nginx"],
	["caddy", "Caddy"],
	["traefik", "Traefik"],
	["envoy", "Envoy (untested)"],
];

// ProxyConfig shows the text that `keystone proxy config` prints.
export function ProxyConfig({ client }: { client: Client }) {
	const [proxy, setProxy] = useState("nginx");
	const [upstream, setUpstream] = useState("");
	const query = api.useQuery("get", "/api/v1/admin/proxy-config", { params: { query: { proxy, client: client.client_id, upstream: upstream || undefined } } });
	return (
		<>
			<div className="pair">
				<Select label="Proxy" name="proxy" options={proxies} value={proxy} onChange={(event) => setProxy(event.target.value)} />
				<Field label={isAPI(client) ? "API's upstream address" : "Website's upstream address"} name="upstream" placeholder="127.0.0.1:3001" onBlur={(event) => setUpstream(event.target.value.trim())} />
			</div>
			<Loaded query={query}>{(config) => <Snippet label={config.file_name} text={config.text} />}</Loaded>
			<p className="quiet">
				For more options, run <code>keystone proxy config --help</code>.
			</p>
		</>
	);
}
