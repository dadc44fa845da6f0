import { Smartphone, Trash2 } from "lucide-react";
import { api, call, must, type Schemas } from "../api/client";
import { allows } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Secret } from "../ui/copy";
import { Field, Select } from "../ui/form";
import { Card } from "../ui/page";
import { Loaded, Note, Receipt } from "../ui/state";
import { Time, exactly } from "../ui/time";
import { endOfKey } from "./end";

const createAction = (id: string): Action => ({
	label: "Create a device password",
	icon: Smartphone,
	question: "A device password is a separate password for one LDAP or RADIUS application, such as Wi-Fi. Anybody who has it can sign in there as this person, without a second factor. People who need a second factor must therefore create the password themselves, on their account page.",
	fields: (
		<>
			<Field label="Name of the device" name="name" required placeholder="Phone" autoFocus />
			<Field label="Application" name="client_id" required hint="The client ID of an LDAP or RADIUS application." />
			<Field label="Days until it expires" name="expires_in_days" type="number" min={1} max={3650} defaultValue={3650} />
		</>
	),
	run: async (entered) => {
		const body = { name: entered.text("name"), client_id: entered.text("client_id"), expires_in_days: entered.number("expires_in_days") };
		const made = await must(call.POST("/api/v1/admin/users/{id}/device-passwords", { params: { path: { id } }, body }));
		return (
			<Note tone="good">
				<p>The password is shown only now.</p>
				<Secret text={made.password ?? ""} label="Device password" />
			</Note>
		);
	},
});

const revokeAction = (id: string, all: Schemas["DevicePassword"][]): Action => ({
	label: "Revoke a device password",
	icon: Trash2,
	danger: true,
	question: "Revoke a device password? The device can then no longer sign in with that password.",
	fields: <Select label="Device" name="password" options={all.map((one) => [one.id, `${one.name} for ${one.client_id}, created ${exactly(one.created_at)}`])} />,
	run: async (entered) => {
		const { effective } = await must(call.DELETE("/api/v1/admin/users/{id}/device-passwords/{key_id}", { params: { path: { id, key_id: entered.text("password") } } }));
		return <Receipt effective={effective}>The device password is revoked.</Receipt>;
	},
});

// DevicePasswords are those with which a person's devices use LDAP and RADIUS applications.
export function DevicePasswords({ user }: { user: Schemas["User"] }) {
	const query = api.useQuery("get", "/api/v1/admin/users/{id}/device-passwords", { params: { path: { id: user.id } } });
	return (
		<Card title="Device passwords">
			<Loaded query={query} size="2.5rem">
				{({ device_passwords: all }) => (
					<>
						{all.length > 0 ? (
							<ul className="lines">
								{all.map((one) => (
									<li key={one.id}>
										<span>
											<bdi>{one.name}</bdi>{" "}
											<span className="quiet">{[one.suspended && "suspended after a restore (an administrator with all scopes can resume it on the Backups page)", one.client_id, endOfKey(one.expires_at, user)].filter(Boolean).join(" · ")}</span>
										</span>
										<Time at={one.last_used} empty="never used" />
									</li>
								))}
							</ul>
						) : (
							<p className="quiet">No device passwords yet. With a device password, one device can sign in to an LDAP or RADIUS application, such as Wi-Fi.</p>
						)}
						<Actions actions={[allows(user, "create_user_key") && createAction(user.id), all.length > 0 && allows(user, "revoke_user_key") && revokeAction(user.id, all)]} />
					</>
				)}
			</Loaded>
		</Card>
	);
}
