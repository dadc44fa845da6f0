import { ArrowRight, Undo2 } from "lucide-react";
import type { ReactNode } from "react";
import { Link, Redirect } from "wouter";
import { api, call, must, type Schemas } from "../api/client";
import { WhoLoses, confirmLoss } from "../api/loss";
import { useMay } from "../api/may";
import { FedNote, useSite } from "../sites/origin";
import { Actions } from "../ui/actions";
import { useAddress } from "../ui/address";
import { EditForm } from "../ui/edit";
import { Fold, summaryOf } from "../ui/fold";
import { type Entered, Field, Lines, Select } from "../ui/form";
import { SearchField } from "../ui/list";
import { Sheet } from "../ui/sheet";
import { Badge, Empty, Loaded, Note } from "../ui/state";
import { GracePeriod, readGracePeriod, secondFactor } from "./graceperiod";
import { MailServer } from "./infrastructure";
import { lockoutWarning } from "./lockout";
import { Branding } from "./look";
import { AddressField, addressSettings } from "./move";
import { choices, groups, labels, paragraphs, withLabels, yesNo } from "./table";

type Setting = Schemas["ClusterSetting"];
type Section = [title: string, settings: Setting[]];

// A node of a later version may have settings that this console has no label for.
const labelOf = (name: string) => labels[name] ?? capital(name.replace(/^KEYSTONE_/, "").replaceAll("_", " ").toLowerCase());
const capital = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

const optionsOf = (setting: Setting) => choices[setting.name] ?? (/^(true|false)$/.test(setting.default) ? yesNo : undefined);
const shown = (setting: Setting, value: string) => optionsOf(setting)?.find(([option]) => option === value)?.[1] ?? value;

// helpOf is what the server says about a setting, with other settings by their labels. Choices explain themselves.
function helpOf({ name, description }: Setting): string {
	const about = choices[name] ? description.replace(/: \S+ = .*/, "") : description;
	return `${capital(withLabels(about))}.`;
}

// Bookmarks may name tabs that are now on other screens.
const movedTabs = new Map([
	["backups", "/backups?tab=schedule"],
	["authorities", "/certificates"],
]);

export function Settings() {
	const address = useAddress();
	const may = useMay();
	const query = api.useQuery("get", "/api/v1/admin/settings", {});
	const moved = movedTabs.get(address.get("tab"));
	if (moved && may("admin:cluster")) {
		return <Redirect to={moved} replace />;
	}
	return (
		<>
			<header className="title">
				<h1>Settings</h1>
			</header>
			<p className="quiet">These settings are the same on all nodes. Changes apply at once, without a restart.</p>
			<Loaded query={query} size="40rem">
				{({ settings, changeable }) => {
					const setting = settings.find(({ name }) => name === address.get("open"));
					return (
						<>
							<AllSettings settings={settings} />
							{setting && <SettingSheet key={setting.name} setting={setting} all={settings} changeable={changeable && may("admin:cluster")} close={() => address.set({ open: "" })} />}
						</>
					);
				}}
			</Loaded>
		</>
	);
}

// Topic is a line of the list that is more than single settings. It has a form, or else a screen of its own.
interface Topic {
	id: string;
	title: string;
	summary: string;
	also: string; // other words that people search for
	form?: ReactNode;
}

function useTopics(): Topic[] {
	const enabled = useMay()("admin:cluster");
	const now = api.useQuery("get", "/api/v1/admin/infrastructure", {}, { enabled }).data;
	const logo = api.useQuery("get", "/api/v1/admin/look", {}, { enabled }).data?.logo;
	const mail = now?.node_has_mail ? "Set in the node's configuration" : (now?.mail?.host ?? "Not set up");
	const topics = [
		{ id: "providers", title: "Identity providers", summary: "Sign-in with Google, Microsoft, Active Directory and others", also: "sso saml oidc ldap" },
		{ id: "webhooks", title: "Webhooks", summary: "Send events to other systems", also: "syslog siem shared signals" },
		{ id: "mail", title: "Mail server", summary: now ? mail : "", also: "smtp email", form: <MailServer /> },
		{ id: "branding", title: "Branding", summary: logo ? "Your own logo" : "Name, logo and color of the sign-in pages", also: "name color", form: <Branding /> },
	];
	return topics.filter(({ form }) => enabled || !form);
}

const isChanged = (setting: Setting) => setting.value !== setting.default;

function changesIn(settings: Setting[]): string {
	const valueOf = (setting: Setting) => (paragraphs.includes(setting.name) ? "set" : shown(setting, setting.value) || "not set");
	return summaryOf(...settings.filter(isChanged).map((setting) => `${labelOf(setting.name)}: ${valueOf(setting)}`));
}

// AllSettings is one list with a line for each section. A search opens the sections in which it finds something.
function AllSettings({ settings }: { settings: Setting[] }) {
	const address = useAddress();
	const sections: Section[] = [
		...groups.map(([title, names]): Section => [title, Object.keys(names).flatMap((name) => settings.filter((setting) => setting.name === name))]),
		["Others", settings.filter(({ name }) => !labels[name])],
	];
	const words = address.get("search").toLowerCase().split(/\s+/).filter(Boolean);
	const searching = words.length > 0;
	const matches = (...texts: string[]) => words.every((word) => texts.join(" ").toLowerCase().includes(word));
	const found = sections.map(([title, members]): Section => [title, members.filter(({ name, description }) => matches(title, labelOf(name), name, description))]).filter(([, members]) => members.length > 0);
	const allTopics = useTopics();
	const topics = allTopics.filter(({ title, summary, also }) => matches(title, summary, also));
	const isHidden = (id: string) => !topics.some((topic) => topic.id === id); // a hidden form keeps what was entered
	return (
		<>
			<div className="filters" role="search">
				<SearchField label="Search settings" />
			</div>
			<div className="card folds">
				{allTopics.map(({ id, title, summary, form }) =>
					form ? (
						<Fold key={id} title={title} summary={summary} hidden={isHidden(id)} addressed={id === address.get("tab")}>
							{form}
						</Fold>
					) : (
						<Link key={id} href={`/${id}`} hidden={isHidden(id)}>
							<ArrowRight aria-hidden />
							<strong>{title}</strong> <span className="quiet">{summary}</span>
						</Link>
					),
				)}
				{found.map(([title, members]) => (
					<Fold key={`${title} ${searching}`} title={title} summary={changesIn(members) || "Defaults"} startsOpen={searching} addressed={title === address.get("section") || members.some(({ name }) => name === address.get("open"))}>
						<SettingList settings={members} />
					</Fold>
				))}
				{topics.length + found.length === 0 && <Empty title="No setting matches your search" />}
			</div>
		</>
	);
}

function SettingList({ settings }: { settings: Setting[] }) {
	const address = useAddress();
	return (
		<ul className="settings">
			{settings.map((setting) => (
				<li key={setting.name}>
					<div>
						<Link className="row" href={address.link({ open: setting.name })}>
							<strong>{labelOf(setting.name)}</strong>
						</Link>
						<p className="hint">{helpOf(setting)}</p>
					</div>
					<span>
						{setting.value === "" ? <span className="quiet">not set</span> : shown(setting, setting.value)} {isChanged(setting) && setting.value !== "" && <Badge>changed</Badge>}
					</span>
				</li>
			))}
		</ul>
	);
}

type Values = Record<string, string>;

const valuesOf = (settings: Setting[]): Values => Object.fromEntries(settings.map(({ name, value }) => [name, value]));

const change = (settings: Record<string, string | null>) => must(call.PATCH("/api/v1/admin/settings", { body: { settings } }));

async function readSettings() {
	const { settings } = await must(call.GET("/api/v1/admin/settings"));
	return { row: valuesOf(settings) };
}

function SettingForm({ setting, all, close }: { setting: Setting; all: Setting[]; close: () => void }) {
	const { name } = setting;
	const read = (entered: Entered): Values => ({ [name]: entered.text(name), ...(name === secondFactor && readGracePeriod(entered)) });
	const save = async (entered: Entered) => {
		const settings: Record<string, string | null> = read(entered);
		if (name === "ALLOWED_HOSTS") { // only null lifts a limit
			settings[name] ||= null;
		}
		if (name.startsWith("PASSWORD_REQUIRE_")) { // the server would otherwise turn passphrases off
			settings.PASSWORD_PASSPHRASE_LENGTH = (await readSettings()).row.PASSWORD_PASSPHRASE_LENGTH ?? "";
		}
		await confirmLoss({ kind: "settings", change: { settings } }, "Save", lockoutWarning(name, setting.value, entered.text(name)));
		return change(settings);
	};
	return (
		<EditForm start={{ row: valuesOf(all) }} latest={readSettings} read={read} save={(_changed, _version, entered) => save(entered)} cancel={close} done={close}>
			{(values) => <SettingFields setting={setting} values={values} />}
		</EditForm>
	);
}

function SettingFields({ setting, values }: { setting: Setting; values: Values }) {
	const { name, default: usual } = setting;
	const value = values[name] ?? "";
	const options = optionsOf(setting);
	if (name === secondFactor) {
		return <GracePeriod value={value} until={values.KEYSTONE_SECOND_FACTOR_FROM ?? ""} />;
	}
	if (options) {
		return <Select label="Value" name={name} options={options} defaultValue={value} />;
	}
	if (addressSettings.includes(name)) {
		return <AddressField name={name} value={value} stored={setting.value} />;
	}
	return paragraphs.includes(name) ? <Lines label="Value" name={name} values={[value]} /> : <Field label="Value" name={name} defaultValue={value} hint={usual && `Default: ${usual}`} />;
}

function SettingSheet({ setting, all, changeable, close }: { setting: Setting; all: Setting[]; changeable: boolean; close: () => void }) {
	const { name, value, default: usual, configured } = setting;
	const lockout = lockoutWarning(name, value, usual);
	const fed = useSite() && groups.some(([title, names]) => title === "Passwords" && name in names);
	return (
		<Sheet
			title={labelOf(name)}
			close={close}
			footer={
				changeable &&
				!fed &&
				value !== usual && (
					<Actions
						actions={[
							{
								label: "Use the default",
								icon: Undo2,
								question: <>Change this setting back to “{shown(setting, usual) || "not set"}”?{lockout && ` ${lockout}`}<WhoLoses kind="settings" change={{ settings: { [name]: null } }} /></>,
								run: async () => {
									await change({ [name]: null });
									close();
									return null;
								},
							},
						]}
					/>
				)
			}
		>
			<p>{helpOf(setting)}</p>
			{fed && <FedNote what="rule" path={`/settings?open=${name}`} />}
			{changeable && !fed ? <SettingForm setting={setting} all={all} close={close} /> : <p>{value || "Not set"}</p>}
			{setting.pending && <Note tone="warn">{setting.pending}</Note>}
			{configured !== undefined && configured !== value && (
				<Note>A node's configuration sets this to {configured ? `“${configured}”` : "an empty value"}, but Keystone ignores that. After the cluster's first start, only the value on this page counts.</Note>
			)}
			{!fed && <p className="hint">On the command line: keystone settings set {name}=VALUE</p>}
		</Sheet>
	);
}
