import { ArrowRightLeft } from "lucide-react";
import { call, must } from "../api/client";
import { allows } from "../api/may";
import { organizationSource, useHasOrganizations } from "../api/sources";
import { OrganizationLink, useMayManageOrganizations } from "../organizations/organization";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { invalid } from "../ui/form";
import { Card } from "../ui/page";
import { Lookup } from "../ui/picker";
import { pathOf } from "./actions";
import { Standing } from "./standing";
import { type User, nameOf } from "./user";

const moveAction = (user: User): Action => ({
	label: "Move",
	icon: ArrowRightLeft,
	question: `Move ${nameOf(user)} to another organization?${user.organization ? "" : " They become an outsider, and can use only the applications that admit one of their roles or groups."}`,
	fields: <Lookup label="New organization" name="organization" source={organizationSource} required={!user.organization} hint={user.organization && "Leave this empty for none. The person stays an outsider until you remove that mark."} autoFocus />,
	loss: (entered) => ({ kind: "user", name: user.id, change: { organization: entered.text("organization") } }),
	run: async (entered) => {
		const organization = entered.text("organization");
		if (organization === user.organization) {
			throw invalid("organization", `${nameOf(user)} already belongs to ${organization}`);
		}

		const moved = await must(call.PATCH("/api/v1/admin/users/{id}", { ...pathOf(user), body: { organization } }));
		return <Standing user={moved} done={`now belongs to ${organization || "no organization"}`} />;
	},
});

// UserOrganization is left out in a cluster that has no organizations.
export function UserOrganization({ user }: { user: User }) {
	const manages = useMayManageOrganizations();
	if (!useHasOrganizations()) {
		return null;
	}
	return (
		<Card title="Organization">
			{user.organization ? (
				<p>
					{nameOf(user)} belongs to <OrganizationLink name={user.organization} />.
				</p>
			) : (
				<p className="quiet">None.</p>
			)}
			<Actions actions={[manages && allows(user, "administer_user") && !user.fed && moveAction(user)]} />
		</Card>
	);
}
