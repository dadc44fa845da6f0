import { SquareTerminal } from "lucide-react";
import { call, must } from "../api/client";
import { allows } from "../api/may";
import { type Action, Actions } from "../ui/actions";
import { Field } from "../ui/form";
import { Card } from "../ui/page";
import { Facts } from "../ui/sheet";
import { Receipt } from "../ui/state";
import type { User } from "./users";

const changeAction = (user: User): Action => ({
	label: "Change name or numbers",
	icon: SquareTerminal,
	question: "On Linux hosts, this person gets access to the files and sudo rules that belong to the new name and numbers. Existing files keep the old numbers, and the home directory changes with the name.",
	fields: (
		<>
			<Field label="POSIX name" name="posix_name" defaultValue={user.posix_name} maxLength={32} required hint="Lowercase letters, digits, dots, hyphens and underscores. A name that ever belonged to another user is refused." />
			<Field label="User number (uid)" name="uid_number" type="number" min={1000} defaultValue={user.uid_number} required />
			<Field label="Primary group number (gid)" name="gid_number" type="number" min={1000} defaultValue={user.gid_number} required hint="The number of a Keystone group applies only while the person is a member." />
		</>
	),
	run: async (entered) => {
		const body = { posix_name: entered.text("posix_name"), uid_number: entered.number("uid_number"), gid_number: entered.number("gid_number") };
		const changed = await must(call.PATCH("/api/v1/admin/users/{id}/posix", { params: { path: { id: user.id } }, body }));
		return <Receipt>On Linux hosts, this person is now {changed.posix_name}.</Receipt>;
	},
});

// UserPosix shows what a person is called on Linux hosts. Nobody has such a name before the first LDAP application exists.
export function UserPosix({ user }: { user: User }) {
	if (!user.posix_name) {
		return null;
	}
	return (
		<Card title="Linux account">
			<Facts
				facts={[
					["POSIX name", user.posix_name],
					["Number (uid)", String(user.uid_number)],
					["Primary group (gid)", String(user.gid_number)],
				]}
			/>
			<Actions actions={[allows(user, "change_user_posix") && !user.fed && changeAction(user)]} />
		</Card>
	);
}
