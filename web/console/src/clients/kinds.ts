import { AppWindow, FileBadge, FolderTree, type LucideIcon, Server, ShieldCheck, Smartphone, SquareTerminal, Wifi } from "lucide-react";
import type { Client } from "./client";

export interface Kind {
	id: "web" | "spa" | "proxy" | "android" | "ios" | "native" | "saml" | "ldap" | "linux" | "radius" | "scim" | "api" | "service";
	title: string;
	about: string;
	icon: LucideIcon;
	redirect?: string; // what an address looks like to which people are sent back
	settings?: Pick<Client, "client_type" | "grant_types" | "require_pkce" | "protocol" | "linux">;
}

const installed: Pick<Kind, "icon" | "redirect" | "settings"> = {
	icon: Smartphone,
	redirect: "com.example.app:/callback",
	settings: { client_type: "public", grant_types: ["authorization_code", "refresh_token"], require_pkce: true },
};

export const kinds: Kind[] = [
	{
		id: "web",
		title: "Web application",
		about: "The application runs on a server, which can store a client secret.",
		icon: Server,
		redirect: "https://app.example.com/callback",
		settings: { client_type: "confidential", grant_types: ["authorization_code", "refresh_token"], require_pkce: true },
	},
	{
		id: "spa",
		title: "Single-page app",
		about: "Everything runs in the browser.",
		icon: AppWindow,
		redirect: "https://app.example.com/",
		settings: { client_type: "public", grant_types: ["authorization_code", "refresh_token"], require_pkce: true },
	},
	{
		id: "proxy",
		title: "Website without sign-in",
		about: "A proxy, such as nginx, Caddy or Traefik, asks Keystone about each request.",
		icon: ShieldCheck,
		settings: { client_type: "public", grant_types: ["authorization_code"], require_pkce: true },
	},
	{ id: "android", title: "Android app", about: "The app uses Keystone's library for Kotlin.", ...installed },
	{ id: "ios", title: "iOS app", about: "The app uses Keystone's package for Swift.", ...installed },
	{ id: "native", title: "Mobile or desktop app", about: "The app uses a standard OAuth library instead of Keystone's library for Android or iOS.", ...installed },
	{
		id: "saml",
		title: "SAML application",
		about: "Choose this if the application's single sign-on settings ask for SAML, an entity ID or a certificate.",
		icon: FileBadge,
	},
	{
		id: "ldap",
		title: "NAS or other LDAP",
		about: "A NAS or another application checks people's passwords over LDAP.",
		icon: FolderTree,
		settings: { client_type: "confidential", grant_types: [], require_pkce: false, protocol: "ldap" },
	},
	{
		id: "linux",
		title: "Linux hosts",
		about: "People log in to a group of servers with a password, an SSH key or an SSH certificate.",
		icon: Server,
		settings: { client_type: "confidential", grant_types: [], require_pkce: false, protocol: "ldap", linux: true },
	},
	{
		id: "radius",
		title: "Wi-Fi or VPN",
		about: "People sign in to Wi-Fi, a VPN or a switch over RADIUS.",
		icon: Wifi,
		settings: { client_type: "confidential", grant_types: [], require_pkce: false, protocol: "radius" },
	},
	{
		id: "scim",
		title: "SCIM directory",
		about: "Entra ID, Okta or another directory manages accounts and groups over SCIM.",
		icon: FolderTree,
		settings: { client_type: "confidential", grant_types: [], require_pkce: false, protocol: "scim" },
	},
	{
		id: "api",
		title: "API",
		about: "A program checks the tokens and keys of its callers, itself or at a gateway.",
		icon: Server,
		settings: { client_type: "confidential", grant_types: [], require_pkce: false, protocol: "api" },
	},
	{
		id: "service",
		title: "Service",
		about: "A program, such as a batch job, calls an API in its own name.",
		icon: SquareTerminal,
		settings: { client_type: "confidential", grant_types: ["client_credentials"], require_pkce: false },
	},
];

// proxyCallback ends the redirect URIs of websites behind a proxy.
export const proxyCallback = "/.keystone/callback";

// kindOf guesses which kind a client is of, by what it can do.
export function kindOf(client: Client): Kind {
	const find = (id: Kind["id"]) => kinds.find((kind) => kind.id === id)!;
	if (client.saml) {
		return find("saml");
	}
	if (client.protocol) {
		return find(client.linux ? "linux" : client.protocol === "ldap" || client.protocol === "scim" || client.protocol === "api" ? client.protocol : "radius");
	}
	if (client.redirect_uris.length === 0) {
		return find("service");
	}
	if (client.redirect_uris.some((uri) => uri.endsWith(proxyCallback))) {
		return find("proxy");
	}
	if (client.client_type === "confidential") {
		return find("web");
	}
	return find(client.redirect_uris.some((uri) => uri.startsWith(client.allow_insecure_redirects ? "http" : "https://")) ? "spa" : "native");
}

// isForPeople is false for an API, and for a service through which nobody can sign in.
export const isForPeople = (client: Client) => !["api", "service", "scim"].includes(kindOf(client).id) || client.grant_types.some((grant) => grant === "password" || grant.endsWith("device_code"));

export const isAPI = (client: Client) => client.protocol === "api";

export const usesOAuth = (client: Client) => !client.saml && !client.protocol;

export const checksPasswords = (client: Client) => client.protocol === "ldap" || client.protocol === "radius";
