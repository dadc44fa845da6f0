import { Ban, Ticket, UserCheck } from "lucide-react";
import { call, must, patiently } from "../api/client";
import type { Action } from "../ui/action";
import { Secret } from "../ui/copy";
import { Check, Field } from "../ui/form";
import { Note, Receipt } from "../ui/state";
import { exactly } from "../ui/time";
import { Standing } from "./standing";
import { UnconfirmedApplications, UnconfirmedDevices } from "./unconfirmed";
import { type User, nameOf, readUser } from "./user";

// These actions exist only at a site.

export const liftBlock = (id: string, falseAlarm = false) => must(call.DELETE("/api/v1/admin/users/{id}/block", { params: { path: { id }, query: { false_alarm: falseAlarm || undefined } } }));

export const liftAction = (user: User): Action => ({
	label: "Lift block",
	icon: UserCheck,
	question: `Lift the block of ${nameOf(user)} at this site?`,
	fields: Boolean(user.fed) && <Check label="A lock-down at this site was a false alarm" name="false_alarm" hint="Otherwise, an account that was locked down here must first be locked down and recovered at the main cluster." />,
	run: async (entered) => {
		await liftBlock(user.id, entered.checked("false_alarm"));
		return <Standing done="is unblocked" user={(await patiently(() => readUser(user.id))).row} />;
	},
});

export const blockAction = (user: User): Action => ({
	label: "Block",
	icon: Ban,
	danger: true,
	question: `Sign ${nameOf(user)} out, and block them from signing in at this site? Updates from your main cluster do not lift the block.`,
	loss: { kind: "user", name: user.id, action: "block" },
	fields: <Field label="Reason" name="reason" maxLength={200} hint="Optional. This site reports the reason to your main cluster." autoFocus />,
	run: async (entered) => {
		const { effective, unconfirmed_applications, unconfirmed_devices } = await must(call.POST("/api/v1/admin/users/{id}/block", { params: { path: { id: user.id } }, body: { reason: entered.text("reason") } }));
		return (
			<>
				<Receipt effective={effective}>{nameOf(user)} is blocked at this site.</Receipt>
				<UnconfirmedDevices devices={unconfirmed_devices} />
				<UnconfirmedApplications applications={unconfirmed_applications} />
			</>
		);
	},
});

export const setupCodeAction = (user: User): Action => ({
	label: "Create a setup code for a second factor",
	icon: Ticket,
	question: `A setup code lets ${nameOf(user)} set up a second factor. Check the person's identity before you hand over the code. The new code replaces any earlier code.`,
	run: async () => {
		const code = await must(call.POST("/api/v1/admin/users/{id}/setup-code", { params: { path: { id: user.id } } }));
		return <SetupCodeNote user={user} {...code} />;
	},
});

export function SetupCodeNote({ user, code, expires_at: until }: { user: User; code: string; expires_at: string }) {
	return (
		<Note tone="good">
			<p>
				{nameOf(user)} enters this code after the password. The code is shown only now. It can be used once, until {exactly(until)}.
			</p>
			<Secret text={code} label="Setup code" />
		</Note>
	);
}
