import { DoorOpen, Lock, Ticket } from "lucide-react";
import { api, call, must, type Schemas } from "../api/client";
import { partyName } from "../apikeys/made";
import type { Action } from "../ui/action";
import { Secret } from "../ui/copy";
import { Select } from "../ui/form";
import { Facts } from "../ui/sheet";
import { Loaded, Note, Receipt } from "../ui/state";
import { counted, duration, exactly } from "../ui/time";
import { UnconfirmedApplications, UnconfirmedDevices } from "./unconfirmed";
import { type User, nameOf } from "./user";

const pathOf = ({ id }: User) => ({ params: { path: { id } } });
const lifetimes = [1, 4, 24].map((hours): [string, string] => [String(hours * 3600), duration(hours * 3600)]);

export const oneTimeCodeAction = (user: User): Action => ({
	label: "Create a one-time code",
	icon: Ticket,
	question: `Make sure that the request really comes from ${nameOf(user)}. The person can use the code once, instead of a second factor. The account keeps its second factors.`,
	fields: <Select label="Valid for" name="expires_in" options={lifetimes} autoFocus />,
	run: async (entered) => {
		const { code, expires_at: until } = await must(call.POST("/api/v1/admin/users/{id}/one-time-code", { ...pathOf(user), body: { expires_in: entered.number("expires_in") } }));
		return (
			<Note tone="good">
				<p>
					{nameOf(user)} enters the password, chooses “Use a code from the help desk” and enters this code. The code is shown only now. It can be used once, until {exactly(until)}.
				</p>
				<Secret text={code} label="One-time code" />
			</Note>
		);
	},
});

export const lockAction = (user: User): Action => ({
	label: "Lock",
	icon: Lock,
	question: `Lock ${nameOf(user)}? Keystone ends the person's sessions, and revokes their API keys and device passwords for good. To unlock the account, you need an administrator's permissions: help desk permissions are not enough. A new password does not unlock it.`,
	loss: { kind: "user", name: user.id, action: "lock" },
	run: async () => {
		const { effective } = await must(call.POST("/api/v1/admin/users/{id}/lock", pathOf(user)));
		return <Receipt effective={effective}>{nameOf(user)} is locked.</Receipt>;
	},
});

export const offboardAction = (user: User): Action => ({
	label: "Off-board",
	icon: DoorOpen,
	danger: true,
	question: `Off-board ${nameOf(user)}? Keystone disables the account and removes everything that is listed here. Enabling the account again does not restore these items.`,
	fields: <Preview user={user} />,
	run: async () => {
		const ended = await must(call.POST("/api/v1/admin/users/{id}/offboard", pathOf(user)));
		return (
			<div className="fields">
				<Receipt effective={ended.effective}>{nameOf(user)} is off-boarded. The items that Keystone removed are listed below.</Receipt>
				<Ended of={ended} />
				<UnconfirmedDevices devices={ended.unconfirmed_devices} />
				<UnconfirmedApplications applications={ended.unconfirmed_applications} />
			</div>
		);
	},
});

function Preview({ user }: { user: User }) {
	const query = api.useQuery("get", "/api/v1/admin/users/{id}/offboarding", pathOf(user), { gcTime: 0 });
	return (
		<Loaded query={query} size="8rem">
			{(planned) => <Ended of={planned} />}
		</Loaded>
	);
}

const joined = (names: string[]) => names.join(", ") || "none";
export const titleOf = ({ title, name }: Schemas["Credential"]) => (name ? `${title} (${name})` : title);

function Ended({ of }: { of: Schemas["Offboarding"] }) {
	const ownSessions = of.applications.filter((app) => !app.follows_sign_out).map((app) => app.name);
	return (
		<>
			<Facts
				facts={[
					["Applications", joined(of.applications.map((app) => app.name))],
					["Groups", joined(of.groups)],
					["Roles", joined(of.was_superuser ? ["superuser", ...of.roles] : of.roles)],
					["Sessions", String(of.sessions)],
					["Consents", of.consents > 0 && counted(of.consents, "application")],
					["Credentials", joined(of.credentials.map(titleOf))],
				]}
			/>
			{ownSessions.length > 0 && <Note tone="warn">The person may still be signed in to applications that manage their own sessions. Check these applications too: {joined(ownSessions)}.</Note>}
			{of.made_for_others.length > 0 && (
				<Note tone="warn">The credentials that this person created for other accounts still work. Review them: {joined(of.made_for_others.map((one) => `${titleOf(one)} of ${partyName(one.owner)}`))}.</Note>
			)}
		</>
	);
}
