import { LogOut, ShieldMinus, ShieldPlus, Trash2, UserCheck, UserMinus, UserPlus, UserX } from "lucide-react";
import type { ReactNode } from "react";
import { call, must } from "../api/client";
import { allowing } from "../api/may";
import { groupSource, roleSource } from "../api/sources";
import { asMember, changeMembers } from "../groups/members";
import { onlyLocal } from "../sites/origin";
import type { Action } from "../ui/action";
import { eachRow, listed } from "../ui/bulk";
import type { Entered } from "../ui/form";
import { Picker } from "../ui/picker";
import { verifyAction } from "./addresses";
import { inviteAction } from "./links";
import { readUser, isNewcomer, type User, isLockedDown, nameOf } from "./user";
import { ReasonField, reasonOf } from "./reason";

export const pathOf = ({ id }: User) => ({ params: { path: { id } } });
export const setActive = (user: User, active: boolean) => must(call.PATCH("/api/v1/admin/users/{id}", { ...pathOf(user), body: { is_active: active } }));
export const endSessions = (user: User) => must(call.DELETE("/api/v1/admin/users/{id}/sessions", pathOf(user)));
export const deleteUser = (user: User) => must(call.DELETE("/api/v1/admin/users/{id}", pathOf(user)));

// changeRoles starts from the user as they are now: the list may be older, and the change would undo somebody else's.
async function changeRoles({ id }: User, change: (roles: string[]) => string[], reason?: string) {
	const { row, version } = await readUser(id);
	const roles = change(row.roles);
	if (roles.length === row.roles.length) {
		return undefined;
	}
	return must(call.PATCH("/api/v1/admin/users/{id}", { params: { path: { id }, header: { "If-Match": version } }, body: { roles, reason } }));
}

const each = (users: User[]) => ({ kind: "user", names: users.map(({ id }) => id) });

// forAllowed offers an action for those of the users on whom the server would allow it, if there are any.
function forAllowed(users: User[], action: string, offer: (users: User[], names: string) => Action): Action | false {
	const allowed = allowing(users, action);
	return allowed.length > 0 && offer(allowed, listed(allowed.map(nameOf)));
}

// bulkActions are for the users that are selected in the list. Those that change an account leave fed ones out.
export function bulkActions(selected: User[]): (Action | false)[] {
	const local = onlyLocal(selected);
	const changeable = allowing(local, "administer_user");
	return [
		forAllowed(selected.filter(isNewcomer), "create_setup_link", inviteAction),
		forAllowed(selected, "end_sessions", (users, names) => ({ label: "End sessions", icon: LogOut, question: `Sign ${names} out everywhere?`, loss: { ...each(users), action: "end_sessions" }, run: () => eachRow(users, nameOf, "Signed out", endSessions) })),
		verifyAction(changeable),
		...(changeable.length > 0 ? bulkChanges(changeable) : []),
		...bulkStates(local),
	];
}

// As on a user's page, only disabled ones can be deleted. Locked-down accounts are recovered one by one.
function bulkStates(selected: User[]): (Action | false)[] {
	const disabled = selected.filter((user) => !user.is_active);
	return [
		disabled.length > 0 && forAllowed(selected.filter((user) => !isLockedDown(user)), "enable_user", (users, names) => ({ label: "Enable", icon: UserCheck, question: `Enable ${names}? The list then shows who still can't sign in.${selected.some(isLockedDown) ? " Locked-down accounts are left out. Recover each of them on its own page." : ""}`, run: () => eachRow(users, nameOf, "Enabled", (user) => setActive(user, true)) })),
		disabled.length < selected.length
			? forAllowed(selected, "disable_user", (users, names) => ({ label: "Disable", icon: UserX, danger: true, question: `Disable ${names}?`, loss: { ...each(users), change: { is_active: false } }, run: () => eachRow(users, nameOf, "Disabled", (user) => setActive(user, false)) }))
			: forAllowed(selected, "delete_user", (users, names) => ({ label: "Delete", icon: Trash2, danger: true, question: `Delete ${names} for good?`, run: () => eachRow(users, nameOf, "Deleted", deleteUser) })),
	];
}

const withReason = (picker: ReactNode) => (
	<>
		{picker}
		<ReasonField />
	</>
);

function bulkChanges(users: User[]): (Action | false)[] {
	const names = listed(users.map(nameOf));
	const role = <Picker legend="Role" name="role" source={roleSource} single />;
	const group = <Picker legend="Group" name="group" source={groupSource} single />;
	const ids = users.map(({ id }) => id);
	const members = (field: string) => (entered: Entered) => (entered.text("group") ? { kind: "members", name: entered.text("group"), change: { [field]: ids } } : undefined);
	const roles = (field: string) => (entered: Entered) => (entered.text("role") ? { ...each(users), change: { [field]: [entered.text("role")] } } : undefined);
	return [
		{ label: "Add to a group", icon: UserPlus, question: `Put ${names} into a group. Those who are members already keep their end date.`, fields: withReason(group), loss: members("add"), run: (entered) => changeMembers(entered.text("group"), "add", users.map(asMember), { reason: reasonOf(entered) }) },
		{ label: "Remove from a group", icon: UserMinus, question: `Take ${names} out of a group.`, fields: group, loss: members("remove"), run: (entered) => changeMembers(entered.text("group"), "remove", users.map(asMember)) },
		{
			label: "Add a role",
			icon: ShieldPlus,
			question: `Give a role to ${names}.`,
			loss: roles("add_roles"),
			fields: withReason(role),
			run: (entered) => eachRow(users, nameOf, "Role added", (user) => changeRoles(user, (held) => [...new Set([...held, entered.text("role")])], reasonOf(entered))),
		},
		{
			label: "Remove a role",
			icon: ShieldMinus,
			question: `Remove a role from ${names}.`,
			loss: roles("remove_roles"),
			fields: role,
			run: (entered) => eachRow(users, nameOf, "Role removed", (user) => changeRoles(user, (held) => held.filter((name) => name !== entered.text("role")))),
		},
	];
}
