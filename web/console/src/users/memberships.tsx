import { Timer } from "lucide-react";
import { useState } from "react";
import { call, must, type Schemas } from "../api/client";
import { allows } from "../api/may";
import { Actions } from "../ui/actions";
import { type Entered, Field, Select } from "../ui/form";
import { Card } from "../ui/page";
import { Receipt } from "../ui/state";
import { exactly, localTime } from "../ui/time";
import { ReasonField, reasonOf } from "./reason";
import type { User } from "./user";

type Membership = Schemas["Membership"];

const sources: Record<string, string> = { administrator: "an administrator or manager", scim: "SCIM", import: "an import", provider: "a deleted identity provider", center: "the main cluster" };

const suspended: Record<string, string> = {
	ended: "This membership has ended.",
	provider_disabled: "This membership has no effect, because the identity provider is turned off.",
	not_linked: "This membership has no effect, because the account is not linked to that identity provider.",
};

// termsOf says who gave a membership, until when, and why it does not count.
export function termsOf({ source, provider, until, state }: Membership): string {
	const granted = `granted by ${provider ?? sources[source] ?? source}`;
	if (state === "ended" && until) {
		return `ended on ${exactly(until)}, originally ${granted}`;
	}
	const terms = until ? `${granted}, until ${exactly(until)}` : granted;
	return [terms, suspended[state]].filter(Boolean).join(". ");
}

const labelOf = ({ group, role }: Membership) => (group ? `Group ${group}` : `Role ${role}`);

// EndFields start with the current end of the chosen membership, because an empty field removes the end.
function EndFields({ memberships }: { memberships: Membership[] }) {
	const labels = memberships.map(labelOf);
	const [chosen, choose] = useState(labels[0]);
	const until = memberships.find((one) => labelOf(one) === chosen)?.until;
	return (
		<>
			<Select label="Membership" name="membership" options={labels.map((label) => [label, label])} value={chosen} onChange={({ target }) => choose(target.value)} />
			<Field key={chosen} label="End date" name="until" type="datetime-local" defaultValue={localTime(until)} hint="Leave this empty for a permanent membership." />
			<ReasonField />
		</>
	);
}

// Memberships lists a person's direct groups and roles, and sets when they end.
export function Memberships({ user }: { user: User }) {
	const all = user.memberships ?? [];
	const editable = all.filter(({ source, state }) => source !== "provider" && state === "active");
	// The preview shows what the person has lost once the membership is over.
	const lossAtEnd = (entered: Entered) => {
		const { group, role } = editable.find((one) => labelOf(one) === entered.text("membership")) ?? {};
		if (!entered.text("until")) {
			return undefined;
		}
		return group ? { kind: "members", name: group, change: { remove: [user.id] } } : { kind: "user", name: user.id, change: { remove_roles: [role] } };
	};
	const setEnd = async (entered: Entered) => {
		const { group, role } = editable.find((one) => labelOf(one) === entered.text("membership")) ?? {};
		const until = entered.time("until");
		const { effective } = group
			? await must(call.PATCH("/api/v1/admin/groups/{id}/members", { params: { path: { id: group } }, body: { add: [user.id], remove: [], until, permanent: !until, reason: reasonOf(entered) } }))
			: await must(call.PATCH("/api/v1/admin/users/{id}", { params: { path: { id: user.id } }, body: { role_ends: { [role ?? ""]: (until ?? null) as string }, reason: reasonOf(entered) } })); // null: never
		return <Receipt effective={effective}>{until ? `The membership ends on ${exactly(until)}.` : "The membership has no end date."}</Receipt>;
	};
	return (
		<Card title="Memberships">
			{all.length > 0 ? (
				<ul className="lines">
					{all.map((one) => (
						<li key={labelOf(one)}>
							<span>{labelOf(one)}</span>
							<span className="quiet">{termsOf(one)}</span>
						</li>
					))}
				</ul>
			) : (
				<p className="quiet">None.</p>
			)}
			{allows(user, "administer_user") && !user.fed && editable.length > 0 && (
				<Actions actions={[{ label: "Set an end date", icon: Timer, question: "When a membership ends, the person loses the roles and applications that came with the membership.", fields: <EndFields memberships={editable} />, loss: lossAtEnd, run: setEnd }]} />
			)}
		</Card>
	);
}
