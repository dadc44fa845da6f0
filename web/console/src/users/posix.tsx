import { SquareTerminal } from "lucide-react";
import { call, must } from "../api/client";
import { allows } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Field } from "../ui/form";
import { Card } from "../ui/page";
import { Facts } from "../ui/sheet";
import { Receipt } from "../ui/state";
import { useLinuxHosts } from "./linuxhosts";
import type { User } from "./user";

const changeAction = (user: User): Action => ({
	label: "Change name, UID or GID",
	icon: SquareTerminal,
	question: "Check whether your Linux hosts already use the new name, UID or GID. If they do, this person gets access to the matching files and sudo rules. The person's existing files keep the old UID and GID. A new name also changes the home directory.",
	fields: (
		<>
			<Field label="POSIX name" name="posix_name" defaultValue={user.posix_name} maxLength={32} required hint="Lowercase letters, digits, dots, hyphens and underscores. You can't use a name that another person has or once had." />
			<Field label="User number (uid)" name="uid_number" type="number" min={1000} defaultValue={user.uid_number} required />
			<Field label="Primary group number (gid)" name="gid_number" type="number" min={1000} defaultValue={user.gid_number} required hint="If you enter the GID of a Keystone group, the person must also be a member of that group. Otherwise their primary group is the default group, keystone-users." />
		</>
	),
	run: async (entered) => {
		const body = { posix_name: entered.text("posix_name"), uid_number: entered.number("uid_number"), gid_number: entered.number("gid_number") };
		const changed = await must(call.PATCH("/api/v1/admin/users/{id}/posix", { params: { path: { id: user.id } }, body }));
		return <Receipt>Saved. This person's username on Linux hosts is “{changed.posix_name}”.</Receipt>;
	},
});

const firstAssignedNumber = 0x70000000; // also the default primary group

const hasDefaults = (user: User) => user.posix_name === user.username.toLowerCase() && user.gid_number === firstAssignedNumber && (user.uid_number ?? 0) > firstAssignedNumber;

// UserPosix shows what a person is called on Linux hosts.
export function UserPosix({ user }: { user: User }) {
	const hasHosts = useLinuxHosts(user);
	if (!user.posix_name || (!hasHosts && hasDefaults(user))) {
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
