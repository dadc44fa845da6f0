import { useQuery } from "@tanstack/react-query";
import { PlugZap, Plus, Power, Trash2, UserCheck, UserSearch } from "lucide-react";
import { useState } from "react";
import { api, call, must, type Schemas, versioned } from "../api/client";
import { WhoLoses, confirmLoss } from "../api/loss";
import { useMay } from "../api/may";
import { Actions } from "../ui/actions";
import { useAddress } from "../ui/address";
import { Snippet } from "../ui/copy";
import { EditForm, type Versioned } from "../ui/edit";
import { Check, type Entered, Field, Form, Lines, Select } from "../ui/form";
import { List } from "../ui/list";
import { difference } from "../ui/merge";
import { Sheet } from "../ui/sheet";
import { Empty, Loaded, Warnings, Note } from "../ui/state";
import { Limits, defaultLimits, handOverAction, readLimits, renewLinksAction } from "./ownership";
import { hasUnsavedDraft } from "../ui/unsaved";
import { testProvider, testSettings } from "./test";

type Provider = Schemas["Provider"];

const kinds: [value: Provider["kind"], label: string][] = [
	["google", "Google"],
	["microsoft", "Microsoft"],
	["apple", "Apple"],
	["github", "GitHub"],
	["gitlab", "GitLab"],
	["oidc", "Any other (OpenID Connect)"],
	["saml", "SAML 2.0"],
	["ldap", "LDAP or Active Directory"],
];

export function Providers() {
	const address = useAddress();
	const may = useMay();
	const wanted = { search: address.get("search") || undefined, page: Number(address.get("page")) || 1, per_page: 20 };
	const query = api.useQuery("get", "/api/v1/admin/providers", { params: { query: wanted } }, { placeholderData: (before) => before });
	const open = address.get("open");
	const close = () => address.set({ open: "" });
	const create = may("admin:cluster") && (
		<button type="button" className="primary" onClick={address.create}>
			<Plus aria-hidden />
			New provider
		</button>
	);
	return (
		<>
			<List
				title="Identity providers"
				search="Search providers"
				query={query}
				rows={(page) => page.providers}
				id={(provider) => provider.id}
				columns={[
					{ name: "Name", cell: (provider) => <strong>{provider.title}</strong> },
					{ name: "Issuer", wide: true, cell: (provider) => provider.issuer },
					{ name: "Status", cell: (provider) => (provider.enabled ? "On" : "Off") },
				]}
				action={create}
				empty={
					<Empty title="There are no identity providers yet">
						<p>Let people sign in with an account that they already have, at Google, Microsoft or your company.</p>
						{create}
					</Empty>
				}
			/>
			{address.isCreating && may("admin:cluster") && (
				<Sheet title="New provider" close={close}>
					<NewProvider close={close} created={(provider) => address.set({ open: provider.id })} />
				</Sheet>
			)}
			{open && <ProviderSheet key={open} id={open} close={close} />}
		</>
	);
}

function NewProvider({ close, created }: { close: () => void; created: (provider: Provider) => void }) {
	const [kind, setKind] = useState<Provider["kind"]>("google");
	const unnamed = kind === "oidc" || kind === "saml";
	return (
		<Form
			submit="Add provider"
			cancel={close}
			done={created}
			send={async (entered) => {
				const limits = difference(readLimits(entered), defaultLimits);
				const body = { kind, ...withFilterOrNone(settings(entered)), ...limits, name: entered.text("name") || kind, button: undefined, recheck: recheckUnlessDefault(entered) };
				const passed = await testSettings(entered, body, "Add it turned off");
				return must(call.POST("/api/v1/admin/providers", { body: { ...body, enabled: Boolean(passed) } }));
			}}
		>
			<Select label="Provider" name="kind" options={kinds} value={kind} onChange={(event) => setKind(event.target.value as Provider["kind"])} />
			{unnamed && <Field label="Name" name="name" required placeholder="acme" hint="This name becomes part of the redirect URI." />}
			{issuers[kind] && <Field label="Issuer" name="issuer" type="url" required={kind === "oidc"} placeholder={issuers[kind]} hint={issuerHints[kind]} />}
			<Settings key={kind} kind={kind} title={unnamed ? "" : (kinds.find(([value]) => value === kind)?.[1] ?? "")} />
		</Form>
	);
}

// The server's default also suits a provider that is open to anybody, for which the API refuses true.
const recheckUnlessDefault = (entered: Entered) => (entered.checked("recheck") ? undefined : false);

const recheckHint = "Keystone keeps a refresh token for each person, and suspends people whose token the provider refuses. The provider must offer offline access, and be limited to your organization.";

const issuers: Partial<Record<Provider["kind"], string>> = {
	oidc: "https://login.acme.example",
	microsoft: "https://login.microsoftonline.com/YOUR-TENANT-ID/v2.0",
	github: "https://github.com",
	gitlab: "https://gitlab.com",
};

const issuerHints: typeof issuers = {
	oidc: "Enter the issuer URL exactly as the provider shows it.",
	microsoft: "To admit only your tenant's members, enter its issuer URL. Leave this empty to admit any Microsoft account.",
	github: "If you run GitHub Enterprise Server, enter its URL. Leave this empty for github.com.",
	gitlab: "If you run your own GitLab server, enter its URL. Leave this empty for gitlab.com.",
};

// SignUp is on at first for an organization's own provider. At a public service it would let everybody in.
function SignUp({ provider, own }: { provider?: Provider; own: boolean }) {
	return <Check label="Create accounts for new people" name="sign_up" defaultChecked={provider?.sign_up ?? own} hint="Keystone creates an account at a person's first sign-in, even if registration is closed. If this option is off, people need an existing Keystone account to sign in." />;
}

// Domains has no checkbox for a new provider, whose button depends on its domains.
function Domains({ provider }: { provider?: Provider }) {
	return (
		<>
			<Lines label="Email domains" name="domains" values={provider?.domains} placeholder="acme.example" hint="People who enter an address in one of these domains go to this provider, which then owns their account. A provider with domains has no button, unless you turn it on." />
			{provider && <Check label="Show a button on the sign-in page" name="button" defaultChecked={provider.button} />}
		</>
	);
}

// Settings are the fields that can be changed later.
function Settings({ kind, title, provider }: { kind: Provider["kind"]; title: string; provider?: Editable }) {
	const apple = kind === "apple";
	if (kind === "ldap") return <DirectorySettings title={title} provider={provider} />;
	if (kind === "saml") return <SAMLSettings provider={provider} />;
	return (
		<>
			<Field key={title} label="Button text" name="title" required defaultValue={provider?.title ?? title} hint="The button says “Continue with …”." />
			{provider && issuers[kind] && <Field label="Issuer" name="issuer" type="url" required defaultValue={provider.issuer} hint="You can change the issuer until an account is linked to this provider." />}
			<Field label="Client ID" name="client_id" required defaultValue={provider?.client_id} />
			{apple && <Field label="Team ID" name="apple_team_id" required defaultValue={provider?.apple_team_id} />}
			{apple && <Field label="Key ID" name="apple_key_id" required defaultValue={provider?.apple_key_id} />}
			{apple ? (
				<Lines label="Private key" name="client_secret" values={[provider?.client_secret ?? ""]} hint={provider ? "Leave this empty to keep the current key." : "The content of the file that ends in .p8."} />
			) : (
				<Field label="Client secret" name="client_secret" type="password" defaultValue={provider?.client_secret} hint={provider?.has_client_secret ? "Leave this empty to keep the current secret." : undefined} />
			)}
			{(kind === "google" || kind === "microsoft") && (
				<Lines label={kind === "google" ? "Workspace domains" : "Tenants"} name="organizations" values={provider?.organizations} hint={kind === "google" ? "Only people from these Google Workspace domains can sign in with Google. Leave this empty to allow everybody." : "Enter tenant IDs. Only members of these tenants can sign in with Microsoft, also as guests of your tenant. Leave this empty to allow everybody whom the issuer admits."} />
			)}
			{!apple && <Domains provider={provider} />}
			<SignUp provider={provider} own={kind === "oidc"} />
			<Check label="Accept the provider's second factor instead of Keystone's" name="trust_mfa" defaultChecked={provider?.trust_mfa} hint="Keystone accepts a second factor that a person used at the provider. If this option is off, Keystone still asks for the person's Keystone second factor." />
			<Check label="Treat the provider's email addresses as confirmed" name="trust_email" defaultChecked={provider?.trust_email} hint="Turn this on only if the provider controls its people’s email addresses but doesn’t mark the addresses as confirmed." />
			{kind !== "apple" && kind !== "github" && (
				<Check label="Ask the provider every hour who has left" name="recheck" defaultChecked={!provider || Boolean(provider.recheck)} hint={recheckHint} />
			)}
			<GroupSettings provider={provider} claim="Claim that lists the groups" />
			<Limits provider={provider} />
		</>
	);
}

function GroupSettings({ provider, claim }: { provider?: Provider; claim?: string }) {
	return (
		<>
			<Check label="Copy people's groups from the provider" name="sync_groups" defaultChecked={provider?.sync_groups} hint="Keystone creates the groups as needed, and updates a person's memberships each time that person signs in." />
			{claim && <Field label={claim} name="groups_claim" defaultValue={provider?.groups_claim} placeholder="groups" />}
		</>
	);
}

// DirectorySettings are those of a directory whose passwords people enter at Keystone.
function DirectorySettings({ title, provider }: { title: string; provider?: Editable }) {
	return (
		<>
			<Field label="Title" name="title" required defaultValue={provider?.title ?? title} />
			<Lines label="Servers" name="addresses" values={provider?.addresses} placeholder="ldaps://ldap.example.org" hint="One address per line. Begin it with ldaps://, or with ldap:// to use StartTLS. If a server fails, the next one is tried." />
			<Field label="Search account" name="client_id" required defaultValue={provider?.client_id} placeholder="cn=keystone,dc=example,dc=org" hint="The DN of an account that is allowed to search the directory for people and groups." />
			<Field label="Bind password" name="client_secret" type="password" defaultValue={provider?.client_secret} required={!provider} hint={provider && "Leave this empty to keep the current password."} />
			<Field label="Base DN" name="base_dn" required defaultValue={provider?.base_dn} placeholder="dc=example,dc=org" />
			<Field label="Base DN of groups" name="group_base_dn" defaultValue={provider?.group_base_dn} hint="Leave this empty to search for groups under the base DN above." />
			<Field label="Filter" name="user_filter" defaultValue={provider?.user_filter} placeholder="(objectClass=person)" hint="Only people who match this filter can sign in. Leave this empty to allow everybody." />
			<Lines label="Roles for groups" name="group_roles" values={provider?.group_roles} hint="Gives a role to the members of a directory group. Write one ROLE=GROUP_DN per line, such as editor=cn=editors,dc=example,dc=org." />
			<GroupSettings provider={provider} />
			<Check label="Send hashes of directory passwords to remote sites" name="cache_passwords" defaultChecked={provider?.cache_passwords} hint="Lets people use their directory password at remote sites, which can't reach the directory. If a person has an account at a site, Keystone stores a hash of their password whenever they sign in to this cluster. Only the sites use the hash." />
			<SignUp provider={provider} own />
		</>
	);
}

// SAMLSettings are those of a provider that knows SAML alone.
function SAMLSettings({ provider }: { provider?: Editable }) {
	return (
		<>
			<Field label="Button text" name="title" required defaultValue={provider?.title} hint="The button says “Continue with …”." />
			<Lines
				label="Metadata"
				name="saml_metadata"
				values={[provider?.saml_metadata ?? ""]}
				hint={provider && !provider.saml_metadata_url ? "Leave this empty to keep the current metadata." : "Enter the URL of the provider's metadata, or paste the metadata as XML."}
			/>
			<Lines label="Attributes" name="saml_attributes" values={provider?.saml_attributes} hint="Needed only if the provider's attributes have unusual names. Write one ATTRIBUTE=CLAIM per line, such as workEmail=email." />
			<Domains provider={provider} />
			<SignUp provider={provider} own />
			<Check label="Accept the provider's second factor instead of Keystone's" name="trust_mfa" defaultChecked={provider?.trust_mfa} hint="Keystone accepts a second factor that a person used at the provider. If this option is off, Keystone still asks for the person's Keystone second factor." />
			<Check label="Treat the provider's email addresses as confirmed" name="trust_email" defaultChecked={provider?.trust_email ?? true} hint="Turn this on only if the provider controls its people’s addresses. If this is off, the provider’s people can’t get new accounts, and can’t sign in to accounts that SCIM created." />
			<Check label="Sign people out of the provider too" name="saml_sign_out" defaultChecked={provider?.saml_sign_out} hint="When people sign out of Keystone, they are also signed out of the provider. The provider may then sign them out of other applications too." />
			<Check label="Encrypt assertions" name="saml_encryption" defaultChecked={provider?.saml_encryption} hint="After you turn this on, the provider must reload Keystone’s metadata. The provider must encrypt with AES-GCM." />
			<GroupSettings provider={provider} claim="Attribute that lists the groups" />
			<Limits provider={provider} />
		</>
	);
}

function settings(entered: Entered) {
	return {
		title: entered.text("title"),
		issuer: entered.text("issuer") || undefined,
		domains: entered.words("domains"),
		button: entered.has("domains") ? entered.checked("button") : undefined,
		client_id: entered.text("client_id") || undefined,
		client_secret: entered.secret("client_secret") || undefined,
		apple_team_id: entered.text("apple_team_id") || undefined,
		apple_key_id: entered.text("apple_key_id") || undefined,
		organizations: entered.words("organizations"),
		sign_up: entered.checked("sign_up"),
		trust_mfa: entered.checked("trust_mfa"),
		trust_email: entered.checked("trust_email"),
		recheck: entered.checked("recheck"),
		sync_groups: entered.checked("sync_groups"),
		cache_passwords: entered.checked("cache_passwords"),
		groups_claim: entered.text("groups_claim"),
		addresses: entered.lines("addresses"),
		base_dn: entered.text("base_dn"),
		group_base_dn: entered.text("group_base_dn"),
		user_filter: entered.text("user_filter"),
		group_roles: entered.lines("group_roles"),
		saml_metadata: entered.text("saml_metadata") || undefined,
		saml_attributes: entered.lines("saml_attributes"),
		saml_sign_out: entered.checked("saml_sign_out"),
		saml_encryption: entered.checked("saml_encryption"),
	};
}

// The API refuses an empty filter, and accepts null for none.
function withFilterOrNone<T extends { user_filter?: string }>({ user_filter, ...others }: T) {
	return { ...others, user_filter: user_filter === "" ? null : user_filter };
}

// Editable is a provider with what can be entered but is never shown.
type Editable = Provider & { client_secret?: string; saml_metadata?: string };

async function readProvider(id: string): Promise<Versioned<Editable>> {
	const { row, version } = await versioned(call.GET("/api/v1/admin/providers/{id}", { params: { path: { id } } }));
	return { row: { ...row, saml_metadata: row.saml_metadata_url }, version };
}

function EditProvider({ start, close }: { start: Versioned<Editable>; close: () => void }) {
	const { id, kind, title, enabled } = start.row;
	return (
		<EditForm
			start={start}
			latest={() => readProvider(id)}
			cancel={close}
			done={close}
			read={(entered) => ({ ...settings(entered), ...readLimits(entered) })}
			save={async (changed, version, entered) => {
				const body = withFilterOrNone(changed);
				await confirmLoss({ kind: "provider", name: id, change: body });
				if (enabled && Object.keys(changed).length > 0) {
					await testSettings(entered, { kind, ...body }, "Save anyway", id);
				}
				return must(call.PATCH("/api/v1/admin/providers/{id}", { params: { path: { id }, header: { "If-Match": version } }, body }));
			}}
		>
			{(provider) => <Settings kind={kind} title={title} provider={provider} />}
		</EditForm>
	);
}

function ProviderSheet({ id, close }: { id: string; close: () => void }) {
	const may = useMay();
	const path = { params: { path: { id } } };
	const query = useQuery({ queryKey: ["provider", id], queryFn: () => readProvider(id) });
	const provider = query.data?.row;
	return (
		<Sheet
			title={provider?.title ?? "Identity provider"}
			close={close}
			footer={
				provider &&
				may("admin:cluster") && (
					<Actions
						actions={[
							{ label: "Test", icon: PlugZap, run: async () => (hasUnsavedDraft() ? <Note tone="warn">The test tries the saved settings. Save or cancel your changes first.</Note> : testProvider(id)) },
							provider.kind === "ldap" &&
								may("admin:users") && {
									label: "Look up a person",
									icon: UserSearch,
									question: "Keystone looks the person up with the saved settings, in the same way as during a sign-in, but changes nothing.",
									fields: <Field label="Username or email address" name="user" required />,
									run: (entered) => testProvider(id, entered.text("user")),
								},
							provider.enabled && Boolean(provider.domains?.length) && handOverAction(provider),
							provider.enabled && provider.kind !== "ldap" && renewLinksAction(provider),
							(provider.kind === "ldap" || Boolean(provider.enabled && provider.recheck)) && {
								label: "Check who has left",
								icon: UserCheck,
								question: `Ask ${provider.title} now who has left? Those people lose access at once and are signed out, however many they are.`,
								run: async () => (await must(call.POST("/api/v1/admin/providers/{id}/confirm-leavers", path))).message,
							},
							{
								label: provider.enabled ? "Turn off" : "Turn on",
								icon: Power,
								run: async (entered) => {
									await confirmLoss({ kind: "provider", name: provider.name, change: { enabled: !provider.enabled } }, provider.enabled ? "Turn off" : "Turn on");
									if (!provider.enabled) {
										await testSettings(entered, { kind: provider.kind }, "Turn on anyway", id);
									}
									await must(call.PATCH("/api/v1/admin/providers/{id}", { ...path, body: { enabled: !provider.enabled } }));
									return null;
								},
							},
							{
								label: "Delete",
								icon: Trash2,
								danger: true,
								question: <>Delete {provider.title}? Nobody can sign in with it anymore. People lose the groups and roles that came from it. Accounts that it owns need another owner.<WhoLoses kind="provider" name={provider.name} delete /></>,
								run: async () => {
									await must(call.DELETE("/api/v1/admin/providers/{id}", path));
									close();
									return null;
								},
							},
						]}
					/>
				)
			}
		>
			<Loaded query={query}>
				{(start) => (
					<>
						<Warnings warnings={start.row.warnings} />
						{start.row.metadata_url && <Snippet text={start.row.metadata_url} label="Keystone’s metadata, to be imported at the provider" />}
						{start.row.callback_url && <Snippet text={start.row.callback_url} label="Redirect URI, to be entered at the provider" />}
						{may("admin:cluster") && <EditProvider start={start} close={close} />}
					</>
				)}
			</Loaded>
		</Sheet>
	);
}
