import { useQuery } from "@tanstack/react-query";
import { counted, exactly } from "../ui/time";
import { call, must, patiently, type Schemas } from "./client";
import { grants, session } from "./session";

export type Planned = Schemas["AccessPreviewRequest"];

const people = (n: number) => counted(n, "person", "people");

const mostNames = 1000; // that the server previews at once

// preview returns nothing if the server cannot say. The change itself then reports why it is refused.
async function preview({ kind, name, names, action, change, delete: deleted }: Planned): Promise<Schemas["AccessLoss"] | undefined> {
	if (!grants((await session()).scopes, "read:users")) {
		return undefined;
	}
	const longLists = kind === "members" ? Object.entries(change ?? {}).filter(([, people]) => Array.isArray(people) && people.length > mostNames) : [];
	const shortened = Object.fromEntries(longLists.map(([field, people]) => [field, (people as string[]).slice(0, mostNames)]));
	const body = { kind, name, names: names?.slice(0, mostNames), action, change: longLists.length > 0 ? shortened : change, delete: deleted };
	const loss = await patiently(() => must(call.POST("/api/v1/admin/access/preview", { body }))).catch(() => undefined);
	return loss && { ...loss, partial: loss.partial || longLists.length > 0 || (names?.length ?? 0) > mostNames };
}

const among = (usernames: string[] | undefined, count: number) => (usernames?.length ? `: ${usernames.join(", ")}${count > usernames.length ? " and others" : ""}` : "");

function afterGracePeriod(later: Schemas["AccessLoss"]["after_grace_period"]): string[] {
	if (!later) {
		return [];
	}
	const missing = later.second_factor > 0 ? `${people(later.second_factor)} would have to set up a second factor before the deadline${among(later.usernames, later.second_factor)}` : "Everybody already has a second factor";
	const ending = [later.api_keys && counted(later.api_keys, "API key"), later.device_passwords && `${counted(later.device_passwords, "device password")} (for Wi-Fi, VPN or LDAP sign-in)`].filter(Boolean);
	const keys = ending.length > 0 ? `. Keystone would also stop accepting ${ending.join(" and ")} created without a second factor` : "";
	return [`The deadline for setting up a second factor would be ${exactly(later.at)}`, `At that time, Keystone would end the sessions that were started without a second factor${keys}`, missing];
}

const entries: Record<string, string> = { client: "clients", group: "groups", role: "roles", scope: "scopes", user: "people" };

// described is empty if nobody is affected.
function described(loss: Schemas["AccessLoss"], kind: string): string {
	const each = (counts: Record<string, number> | undefined, what: string) => Object.entries(counts ?? {}).map(([name, n]) => `${people(n)} ${what} ${name}`);
	const parts = [
		loss.sign_in && `${people(loss.sign_in)} would no longer be able to sign in`,
		...each(loss.applications, "would no longer be able to use"),
		...each(loss.providers, "would no longer be able to sign in with"),
		...each(loss.sites, "would be removed from the remote site"),
		...(loss.site_losses ?? []).map(({ text, count, sites }) => `${text} (${count <= 3 ? sites.join(", ") : counted(count, "site")})`),
		...each(loss.site_rights, "would lose a role, a scope or a group at the remote site").slice(0, 5),
		loss.rights && `${people(loss.rights)} would lose a role, a scope or a group`,
		loss.api_keys && `${counted(loss.api_keys, "API key")} would stop working`,
		loss.device_passwords && `${counted(loss.device_passwords, "device password")} (for Wi-Fi, VPN or LDAP sign-in) would stop working`,
		loss.second_factor && `${people(loss.second_factor)} would have to set up a second factor`,
		loss.signed_out && `${people(loss.signed_out)} would be signed out of a browser or an application`,
		loss.usernames?.length && `Affected${among(loss.usernames, Math.max(loss.people, loss.second_factor ?? 0, loss.signed_out ?? 0))}`,
		loss.affects_caller && "This includes you",
		...afterGracePeriod(loss.after_grace_period),
		loss.refused && `Keystone would refuse the change for ${loss.refused} of the selected ${entries[kind] ?? "entries"}, which would stay unchanged`,
		loss.partial && "More people may be affected, because there were too many to check",
		...Object.entries(loss.unchecked ?? {}).map(([name, reason]) => `Keystone could not ask the provider ${name} who would lose access: ${reason}`),
	];
	const sentences = parts.flatMap((part) => (part ? [`${part}.`] : []));
	return [...sentences, ...(loss.warnings ?? [])].join(" ");
}

// The questions about these kinds describe a loss themselves, which "Nobody would lose access" would seem to contradict.
const describesOwnLoss: string[] = ["client", "members", "provider", "user"];

// The query is static, or each event of the cluster would make the server rehearse the change again.
const usePreview = (planned: Planned) => useQuery({ queryKey: ["loss", planned], queryFn: async () => (await preview(planned)) ?? null, gcTime: 0, staleTime: "static" });

function lossesOfPerson(loss: Schemas["AccessLoss"]): string[] {
	const naming = (text: string, counts: Record<string, number> = {}) => Object.keys(counts).length > 0 && `${text} ${Object.keys(counts).join(", ")}.`;
	const lines = [
		loss.affects_caller && "This is your own account.",
		loss.sign_in && "They can no longer sign in.",
		loss.signed_out && "They are signed out of browsers and applications.",
		naming("They can no longer use", loss.applications),
		naming("They can no longer sign in with", loss.providers),
		naming("They are removed from these remote sites:", loss.sites),
		naming("They lose a role, a scope or a group at these remote sites:", loss.site_rights),
		...(loss.site_losses ?? []).map(({ text, sites }) => `${text} (${sites.join(", ")}).`),
		loss.rights && !loss.sign_in && "They lose a role, a scope or a group.",
		loss.second_factor && "They have to set up a second factor.",
		loss.api_keys && `They lose ${counted(loss.api_keys, "API key")}.`,
		loss.device_passwords && `They lose ${counted(loss.device_passwords, "device password")} for Wi-Fi, a VPN or LDAP.`,
	];
	return lines.filter((line) => typeof line === "string");
}

// PersonLoses lists what a change would mean for one person.
export function PersonLoses({ planned, more = [] }: { planned: Planned; more?: string[] }) {
	const { data, isPending } = usePreview(planned);
	return (
		<div className="consequences" aria-live="polite">
			<ul>
				{[...(data ? lossesOfPerson(data) : []), ...more].map((line) => (
					<li key={line}>{line}</li>
				))}
			</ul>
			{isPending && <p className="quiet">Checking what the person would lose…</p>}
		</div>
	);
}

// WhoLoses completes the question before a change.
export function WhoLoses(planned: Planned) {
	const query = usePreview(planned);
	const noLoss = describesOwnLoss.includes(planned.kind) ? "" : "Nobody would lose access.";
	return <span aria-live="polite"> {query.isPending ? "Checking who would lose access…" : query.data && (described(query.data, planned.kind) || noLoss)}</span>;
}

const warningLasts = 5 * 60_000;
let warned = { change: "", at: 0 };

// confirmLoss stops a change that takes access from somebody, and lets it through when the same change is sent again soon afterwards.
// It may be sent more than once: a form repeats its request if somebody else has changed the row in the meantime.
export async function confirmLoss(planned: Planned, button = "Save"): Promise<void> {
	const change = JSON.stringify(planned);
	if (change === warned.change && Date.now() - warned.at < warningLasts) {
		return;
	}
	warned = { change: "", at: 0 };
	const loss = await preview(planned);
	const warning = loss && described(loss, planned.kind);
	if (warning) {
		warned = { change, at: Date.now() };
		throw { error_description: `Nothing was changed yet. ${warning} To confirm the change, choose “${button}” again.` };
	}
}
