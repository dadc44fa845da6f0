import { Activity, Boxes, House, type LucideIcon, MapPin, Network, Settings as Gear, User as Person, Users as People } from "lucide-react";
import type { ComponentType } from "react";
import { Overview } from "./overview/overview";
import { lazyScreen } from "./ui/lazy";

// Only Home is part of the first visit.
const AccessReport = lazyScreen(async () => (await import("./audit/reports")).AccessReport);
const AllAPIKeys = lazyScreen(async () => (await import("./audit/reports")).AllAPIKeys);
const Analytics = lazyScreen(async () => (await import("./analytics/analytics")).Analytics);
const Audit = lazyScreen(async () => (await import("./audit/audit")).Audit);
const Backups = lazyScreen(async () => (await import("./backups/backups")).Backups);
const Certificates = lazyScreen(async () => (await import("./cluster/certificates")).Certificates);
const Clients = lazyScreen(async () => (await import("./clients/clients")).Clients);
const ClusterScreen = lazyScreen(async () => (await import("./cluster/cluster")).ClusterScreen);
const Groups = lazyScreen(async () => (await import("./groups/groups")).Groups);
const Imports = lazyScreen(async () => (await import("./imports/imports")).Imports);
const Keys = lazyScreen(async () => (await import("./keys/keys")).Keys);
const Listeners = lazyScreen(async () => (await import("./cluster/listeners")).Listeners);
const Organizations = lazyScreen(async () => (await import("./organizations/organizations")).Organizations);
const Providers = lazyScreen(async () => (await import("./providers/providers")).Providers);
const Roles = lazyScreen(async () => (await import("./roles/roles")).Roles);
const Scopes = lazyScreen(async () => (await import("./scopes/scopes")).Scopes);
const Sessions = lazyScreen(async () => (await import("./sessions/sessions")).Sessions);
const Settings = lazyScreen(async () => (await import("./settings/settings")).Settings);
const Sites = lazyScreen(async () => (await import("./sites/sites")).Sites);
const Users = lazyScreen(async () => (await import("./users/users")).Users);
const Webhooks = lazyScreen(async () => (await import("./webhooks/webhooks")).Webhooks);

// areas are the entries of the sidebar, with their icons.
export const areas = { Home: House, People: Person, "Groups and roles": People, Applications: Boxes, Activity, Cluster: Network, Sites: MapPin, Settings: Gear } satisfies Record<string, LucideIcon>;

export interface Screen {
	path: string;
	title: string;
	area: keyof typeof areas;
	scopes: string[]; // the screen has nothing to show without one of these
	component: ComponentType;
	also: string; // other words that people search for
}

// The router, the sidebar and the search come from this table.
export const screens: Screen[] = [
	{ path: "/", title: "Home", area: "Home", scopes: ["read:cluster"], component: Overview, also: "overview dashboard start status" },
	{ path: "/users", title: "All people", area: "People", scopes: ["read:users"], component: Users, also: "users accounts members employees invite register disable unlock reset password second factors mfa 2fa passkeys" },
	{ path: "/organizations", title: "Organizations", area: "People", scopes: ["read:users"], component: Organizations, also: "companies customers suppliers tenants b2b" },
	{ path: "/imports", title: "Imports", area: "People", scopes: ["read:import"], component: Imports, also: "migration upload file csv excel ldif htpasswd keycloak auth0 postgresql" },
	{ path: "/groups", title: "Groups", area: "Groups and roles", scopes: ["read:roles"], component: Groups, also: "teams departments members nesting managers invitations visitors access requests" },
	{ path: "/roles", title: "Roles", area: "Groups and roles", scopes: ["read:roles"], component: Roles, also: "rights access permissions" },
	{ path: "/scopes", title: "Scopes", area: "Groups and roles", scopes: ["read:scopes"], component: Scopes, also: "permissions rights" },
	{ path: "/clients", title: "Applications", area: "Applications", scopes: ["read:clients"], component: Clients, also: "clients apps services secret api keys oauth openid connect saml redirect access claims explain token workload kubernetes" },
	{ path: "/audit", title: "Audit log", area: "Activity", scopes: ["read:audit"], component: Audit, also: "events history activity security logs who changed" },
	{ path: "/sessions", title: "Sessions", area: "Activity", scopes: ["read:users"], component: Sessions, also: "logout log out sign out signed in devices" },
	{ path: "/access-report", title: "Access report", area: "Activity", scopes: ["read:users"], component: AccessReport, also: "auditor review who can holders csv" },
	{ path: "/api-keys", title: "API keys", area: "Activity", scopes: ["read:users"], component: AllAPIKeys, also: "auditor unused scripts" },
	{ path: "/analytics", title: "Analytics", area: "Activity", scopes: ["read:cluster"], component: Analytics, also: "statistics charts graphs reports logins usage" },
	{ path: "/cluster", title: "Nodes", area: "Cluster", scopes: ["read:cluster"], component: ClusterScreen, also: "raft leader servers health" },
	{ path: "/listeners", title: "Listeners", area: "Cluster", scopes: ["read:cluster"], component: Listeners, also: "ldap radius radsec ports" },
	{ path: "/certificates", title: "Certificates", area: "Cluster", scopes: ["admin:cluster"], component: Certificates, also: "trusted certificate authorities ca tls" },
	{ path: "/backups", title: "Backups", area: "Cluster", scopes: ["admin:backup", "admin:cluster"], component: Backups, also: "restore export download schedule" },
	{ path: "/keys", title: "Signing keys", area: "Cluster", scopes: ["read:keys"], component: Keys, also: "jwks certificates rotation tokens signature" },
	{ path: "/sites", title: "Sites", area: "Cluster", scopes: ["read:cluster"], component: Sites, also: "fleet profiles center feed report offline edge ship shop plant enroll join blocks" },
	{ path: "/settings", title: "Settings", area: "Settings", scopes: ["read:cluster"], component: Settings, also: "configuration preferences options password policy mfa 2fa two-factor lockout registration logo branding smtp mail" },
	{ path: "/providers", title: "Identity providers", area: "Settings", scopes: ["read:cluster"], component: Providers, also: "social login sso single sign-on google microsoft github ldap active directory saml oidc federation" },
	{ path: "/webhooks", title: "Webhooks", area: "Settings", scopes: ["read:cluster"], component: Webhooks, also: "shared signals ssf events streams notifications siem syslog deliveries" },
];
