import { UserMinus, UserPlus } from "lucide-react";
import { useState } from "react";
import { Link } from "wouter";
import { api, call, must, refusal } from "../api/client";
import { allows } from "../api/may";
import { localUserSource, organizationPeopleSource } from "../api/sources";
import { Origin } from "../sites/origin";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { inBatches, listed } from "../ui/bulk";
import { Field } from "../ui/form";
import { useTyped } from "../ui/later";
import { SelectionCount } from "../ui/list";
import { Card } from "../ui/page";
import { Picker } from "../ui/picker";
import { Loaded, Note } from "../ui/state";
import { count, counted, exactly } from "../ui/time";
import { termsOf } from "../users/memberships";
import { ReasonField, reasonOf } from "../users/reason";
import { State } from "../users/state";
import { type User, nameOf } from "../users/user";
import { type Group, isWholeOrganization } from "./group";

const movedEnds = (members?: number) => (members ? ` The end date changed for ${counted(members, "member")}.` : "");
const limitedEnds = (end?: string) => (end ? ` The group limits memberships, so the new ones end on ${exactly(end)}.` : "");
const expiringSooner = (people?: number) => (people ? ` For ${counted(people, "person", "people")}, the account expires before that date.` : "");

const mostMemberChanges = 1000; // that the server accepts in one request

type Member = { key: string; name: string }; // key is a username or an ID

export const asMember = (user: User): Member => ({ key: user.id, name: nameOf(user) });

// changeMembers adds or removes any number of people. It leaves out those who are refused, and names them.
export function changeMembers(group: string, how: "add" | "remove", people: Member[], terms: { until?: string; reason?: string } = {}) {
	const total = { changed: 0, updated: 0, expiring: 0 };
	let limitedEnd: string | undefined;
	return inBatches(people, {
		size: mostMemberChanges,
		name: ({ name }) => name,
		done: how === "add" ? `Added to ${group}` : `Removed from ${group}`,
		async change(batch) {
			const answer = await must(call.PATCH("/api/v1/admin/groups/{id}/members", { params: { path: { id: group } }, body: { [how]: batch.map(({ key }) => key), ...terms } }));
			total.changed += answer.added + answer.removed;
			total.updated += answer.updated ?? 0;
			total.expiring += answer.expire_sooner ?? 0;
			limitedEnd ??= answer.until ?? undefined;
			return answer;
		},
		concernsAll: (error) => people.length === 0 || refusal(error)?.error === "not_found" || (refusal(error)?.details?.[0]?.field ?? "") in terms,
		summary: () => `${counted(total.changed, "person", "people")} ${how === "add" ? "added" : "removed"}.${limitedEnds(limitedEnd)}${movedEnds(total.updated)}${expiringSooner(total.expiring)}`,
	});
}

// Members lists who is in a group, directly or through a group inside it.
export function Members({ group }: { group: Group }) {
	const changes = allows(group, "change_members") && !group.provider && !isWholeOrganization(group);
	const [text, setText] = useState("");
	const [marked, choose] = useState<User[]>([]); // a search keeps them
	const search = useTyped(text) || undefined;
	const query = api.useQuery("get", "/api/v1/admin/users", { params: { query: { group: group.name, search, sort: "username,asc", per_page: 50 } } }, { placeholderData: (before) => before });
	const membershipOf = (user: User) => user.memberships?.find((one) => one.group === group.name);
	const isDirect = (user: User) => !!membershipOf(user);
	const about = (user: User) => {
		const membership = membershipOf(user);
		return membership ? `${user.username}, ${termsOf(membership)}` : "through a subgroup";
	};
	const isMarked = (user: User) => marked.some(({ id }) => id === user.id);
	const unseen = marked.length - (query.data?.users.filter(isMarked).length ?? 0);
	const add: Action = {
		label: "Add people",
		icon: UserPlus,
		question: `The people that you add get the roles and applications of ${group.name}.`,
		fields: (
			<>
				<Picker legend="People" name="add" source={group.organization ? organizationPeopleSource(group.organization) : localUserSource} />
				<Field label="Until" name="until" type="datetime-local" hint="If you leave this empty, new members stay as long as the group allows, and existing members keep their end date. A date applies to both." />
				<ReasonField />
			</>
		),
		loss: (entered) => (entered.all("add").length > 0 ? { kind: "members", name: group.id, change: { add: entered.all("add") } } : undefined), // its roles may keep them from sites
		run: (entered) => changeMembers(group.name, "add", entered.all("add").map((name) => ({ key: name, name })), { until: entered.time("until"), reason: reasonOf(entered) }),
	};
	const remove: Action = {
		label: "Remove from the group",
		icon: UserMinus,
		danger: true,
		question: `Remove ${listed(marked.map(nameOf))} from ${group.name}? If they lose access to an application, their tokens for that application are revoked.`,
		loss: { kind: "members", name: group.id, change: { remove: marked.map(({ id }) => id) } },
		run: () => changeMembers(group.name, "remove", marked.map(asMember)).finally(() => choose([])),
	};
	return (
		<Card title="Members" aside={<Link href={`/users?group=${encodeURIComponent(group.name)}`}>Show in the list of people</Link>}>
			{group.provider && <Note>The identity provider {group.provider} decides who is a member. A person's membership is updated each time they sign in.</Note>}
			{isWholeOrganization(group) && <Note>This group has exactly the accounts of its organization. To move a person, open the tab Access on their page.</Note>}
			{changes && <Actions actions={[allows(group, "add_members") && add, marked.length > 0 && remove]} />}
			{marked.length > 0 && <SelectionCount marked={marked} unseen={unseen} clear={() => choose([])} />}
			<input type="search" className="short" aria-label="Search members" placeholder="Search members" value={text} onChange={(event) => setText(event.target.value)} />
			<Loaded query={query} size="6rem">
				{({ users, total }) =>
					total > 0 ? (
						<ul className="lines roomy">
							{users.map((user) => (
								<li key={user.id}>
									<span className="named">
										{changes && (
											<input
												type="checkbox"
												aria-label={`Select ${nameOf(user)}`}
												disabled={!isDirect(user) || user.fed || !allows(user, "administer_user")}
												checked={isMarked(user)}
												onChange={({ target }) => choose(target.checked ? [...marked, user] : marked.filter(({ id }) => id !== user.id))}
											/>
										)}
										<Link href={`/users?open=${user.id}&tab=access`}>{nameOf(user)}</Link>
									</span>
									<span className="quiet">
										{about(user)} {user.no_access && <State user={user} />} <Origin of={user} />
									</span>
								</li>
							))}
							{total > users.length && <li>{count.format(total - users.length)} more. Search to find them.</li>}
						</ul>
					) : (
						<p className="quiet">{search ? "Nobody found." : "Nobody is in this group yet."}</p>
					)
				}
			</Loaded>
		</Card>
	);
}
