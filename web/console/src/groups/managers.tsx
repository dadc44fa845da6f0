import { Check as Tick, Link2, Trash2, X } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { api, call, must, type Schemas } from "../api/client";
import { allows, useMay } from "../api/may";
import { groupSource } from "../api/sources";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Secret } from "../ui/copy";
import { type Editable, EditCard } from "../ui/edit";
import { Check, Field } from "../ui/form";
import { Card } from "../ui/page";
import { Picker } from "../ui/picker";
import { Loaded, Note, Receipt } from "../ui/state";
import { counted, exactly, localTime } from "../ui/time";
import { Lifetime, PrintButton, QRCode, Sheet, TypedCode } from "../users/links";
import type { Group } from "./group";

type Invitation = Schemas["GroupInvitation"];
type Say = (outcome: ReactNode) => null;

const secondsPerDay = 86_400;

// Managers shows who manages a group, who has asked to join it, and its invitations.
export function Managers({ group }: { group: Editable<Group> }) {
	const may = useMay();
	return (
		<div className="split">
			<EditCard
				title="Managers"
				of={group}
				read={(entered) => ({
					managed_by: entered.all("managed_by"),
					allow_requests: entered.checked("allow_requests"),
					require_second_person: entered.checked("require_second_person"),
					max_membership: Math.round(entered.number("max_membership") * secondsPerDay),
				})}
			>
				{(group) => (
					<>
						<Picker
							legend="Managed by"
							name="managed_by"
							source={groupSource}
							chosen={group.managed_by}
							hint="Choose the groups whose members manage this group. Managers add, remove and invite members on their own account page. Managers can't change a group that grants administrative, support or audit permissions."
						/>
						<Check label="Allow access requests" name="allow_requests" defaultChecked={group.allow_requests} hint="People can ask to join the group on their account page, or when an application refuses them. Everybody who is signed in sees the group's name." />
						<Check label="Require a second person" name="require_second_person" defaultChecked={group.require_second_person} hint="Nobody can approve, add or extend their own membership, or create an invitation. Only the operator is exempt. This also applies to the groups inside this one." />
						<Field label="Longest membership (days)" name="max_membership" type="number" min={0} max={3650} step="any" defaultValue={group.max_membership / secondsPerDay || undefined} hint="New memberships end after this time at the latest, also in the groups inside this one. Existing memberships stay as they are. Leave this empty for no limit." />
					</>
				)}
			</EditCard>
			{may("read:users") && (
				<div className="fields">
					<Requests group={group.row} />
					<Invitations group={group.row} />
				</div>
			)}
		</div>
	);
}

// useOutcome keeps what an action has to say, because its row disappears from the list.
function useOutcome(): [ReactNode, Say] {
	const [outcome, keep] = useState<ReactNode>();
	const say: Say = (said) => {
		keep(said);
		return null;
	};
	return [outcome, say];
}

function answers(request: Schemas["AccessRequest"], group: Group, say: Say): (Action | false | undefined)[] {
	const seconds = Math.min(30 * secondsPerDay, group.max_membership || Infinity);
	const params = { path: { id: request.id } };
	return [
		request.may_approve && {
			label: "Approve",
			icon: Tick,
			question: `Add ${request.username} to the group “${request.group}”? The person gets the group's roles and applications.`,
			fields: <Field label="Until" name="until" type="datetime-local" defaultValue={localTime(new Date(Date.now() + seconds * 1000).toISOString())} hint={group.max_membership ? "This group requires an end date." : "Leave this empty for no end date."} />,
			run: async (entered) => {
				await must(call.POST("/api/v1/admin/access-requests/{id}/approve", { params, body: { until: entered.time("until") } }));
				return say(<Receipt>{request.username} is now a member.</Receipt>);
			},
		},
		request.may_decline && {
			label: "Decline",
			icon: X,
			question: `Decline the request? ${request.username} can ask again in three days.`,
			run: async () => {
				await must(call.POST("/api/v1/admin/access-requests/{id}/decline", { params }));
				return say(<Receipt>You declined {request.username}'s request.</Receipt>);
			},
		},
	];
}

function Requests({ group }: { group: Group }) {
	const query = api.useQuery("get", "/api/v1/admin/access-requests", { params: { query: { group: group.id, per_page: 50 } } });
	const [outcome, say] = useOutcome();
	return (
		<Card title="Access requests">
			<div aria-live="polite">{outcome}</div>
			<Loaded query={query} size="2.5rem">
				{({ requests, next_cursor: more }) => (
					<>
						{requests.map((request) => (
							<div key={request.id}>
								<p>
									<Link href={`/users?open=${request.user_id}`}>{request.username}</Link> asked {request.application && `for ${request.application} `}on {exactly(request.created_at)}.
								</p>
								{request.reason && <p className="quiet">{request.reason}</p>}
								<Actions actions={answers(request, group, say)} />
							</div>
						))}
						{requests.length === 0 && <p className="quiet">No requests are waiting.</p>}
						{more && <p className="quiet">More requests appear after you have answered these.</p>}
					</>
				)}
			</Loaded>
		</Card>
	);
}

const inviteAction = (group: Group): Action => ({
	label: "Create an invitation",
	icon: Link2,
	question: `Anybody who has the link or the code can join ${group.name}, with a new account or an existing one.`,
	fields: (
		<>
			<Lifetime invitation />
			<Field label="Number of people" name="max_uses" type="number" min={1} max={1000} defaultValue={1} required />
			<Field label="Access ends" name="until" type="datetime-local" hint="The invited people lose their membership on this date, and accounts that were created with the invitation expire. Leave this empty for no end date." />
			{!group.organization && <Check label="Invite employees" name="staff" hint="New accounts can then use every application that is not limited. Otherwise they are outsiders, who can use only the applications that admit them." />}
			<Field label="Note" name="note" maxLength={100} hint="For example, the name of the invited person. Invited people don't see this note." />
			<Picker legend="Further groups" name="groups" source={groupSource} except={group.name} />
		</>
	),
	run: async (entered) => {
		const body = { groups: [group.name, ...entered.all("groups")], max_uses: entered.number("max_uses"), expires_in: entered.number("expires_in"), until: entered.time("until"), note: entered.text("note"), is_outsider: entered.checked("staff") ? false : undefined };
		return <Issued invitation={await must(call.POST("/api/v1/admin/invitations", { body }))} />;
	},
});

const termsOf = ({ max_uses: people, expires_at: expires, until, is_outsider: outsider }: Invitation) =>
	`The invitation is for ${people === 1 ? "one person" : `up to ${counted(people, "person", "people")}`}, and is valid until ${exactly(expires)}.${until ? ` Access to the group ends on ${exactly(until)}.` : ""}${outsider ? "" : " New accounts are not outsiders."}`;

function Issued({ invitation }: { invitation: Invitation }) {
	return (
		<Note tone="good">
			<p>Copy or print the invitation now, because it won't be shown again. {termsOf(invitation)}</p>
			{invitation.new_account && <p>A new account can use {invitation.new_account.applications.join(", ") || "no application yet"}. To open another application to it, admit the group there.</p>}
			<Secret text={invitation.url ?? ""} label="Link" />
			<TypedCode of={invitation} />
			<QRCode svg={invitation.qr_svg} />
			<div className="buttons">
				<PrintButton>
					<Sheet of={invitation} />
				</PrintButton>
			</div>
		</Note>
	);
}

const withdrawAction = ({ id }: Invitation, say: Say): Action => ({
	label: "Withdraw",
	icon: Trash2,
	danger: true,
	question: "Withdraw the invitation? People who have used it keep their accounts and memberships.",
	run: async () => {
		await must(call.DELETE("/api/v1/admin/invitations/{id}", { params: { path: { id } } }));
		return say(<Receipt>The invitation was withdrawn.</Receipt>);
	},
});

function Invitations({ group }: { group: Group }) {
	const query = api.useQuery("get", "/api/v1/admin/invitations", { params: { query: { group: group.id } } });
	const [outcome, say] = useOutcome();
	return (
		<Card title="Invitations">
			<Actions actions={[allows(group, "invite_members") && inviteAction(group)]} />
			<div aria-live="polite">{outcome}</div>
			<Loaded query={query} size="2.5rem">
				{({ invitations }) => (
					<>
						{invitations.map((invitation) => (
							<div key={invitation.id}>
								<p>
									{invitation.note || "Invitation"}, by {invitation.made_by}. Used {counted(invitation.uses, "time")}.
								</p>
								<p className="quiet">{termsOf(invitation)}</p>
								<Actions actions={[allows(group, "change_members") && withdrawAction(invitation, say)]} />
							</div>
						))}
						{invitations.length === 0 && <p className="quiet">There are no active invitations.</p>}
					</>
				)}
			</Loaded>
		</Card>
	);
}
