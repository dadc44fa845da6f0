import { call, must } from "../api/client";
import { allows } from "../api/may";
import { groupSource, organizationSource, roleSource, useHasOrganizations } from "../api/sources";
import { APIKeys } from "../apikeys/apikeys";
import { useAddress } from "../ui/address";
import { type Editable, EditCard } from "../ui/edit";
import { type Entered, Field, Form } from "../ui/form";
import { Lookup, Picker } from "../ui/picker";
import { Sheet } from "../ui/sheet";
import { Expiry } from "./credentials";
import type { User } from "./user";

function create(entered: Entered) {
	const body = {
		username: entered.text("username"),
		is_robot: true,
		organization: entered.text("organization") || undefined,
		groups: entered.all("groups"),
		roles: entered.all("roles"),
	};
	return must(call.POST("/api/v1/admin/users", { body }));
}

export function NewRobot({ close }: { close: () => void }) {
	const address = useAddress();
	const hasOrganizations = useHasOrganizations();
	return (
		<Sheet title="New robot" close={close}>
			<Form submit="Create robot" cancel={close} send={create} done={(robot) => address.set({ open: robot.id }, true)}>
				<p>A robot is an account that has only API keys. It can use the APIs that admit one of its roles or groups.</p>
				<Field label="Username" name="username" required hint="No spaces, such as acme-prod." />
				{hasOrganizations && <Lookup label="Organization" name="organization" source={organizationSource} defaultValue={address.get("organization")} hint="Optional. The robot gets the organization's roles." />}
				<Picker legend="Groups" name="groups" source={groupSource} />
				<Picker legend="Roles" name="roles" source={roleSource} />
			</Form>
		</Sheet>
	);
}

const readExpiry = (entered: Entered) => ({ expires_at: (entered.time("expires_at") ?? null) as User["expires_at"] }); // null: never

// RobotKeys takes the place of a person's credentials.
export function RobotKeys({ robot }: { robot: Editable<User> }) {
	const { row } = robot;
	return (
		<div className="split">
			<APIKeys id={row.id} of={row} robot />
			<EditCard title="Rules" of={{ ...robot, allowed: allows(row, "administer_user") }} read={readExpiry}>
				{(user) => <Expiry at={user.expires_at} />}
			</EditCard>
		</div>
	);
}
