import { Ban, CalendarPlus, Siren } from "lucide-react";
import { call, must, type Schemas } from "../api/client";
import { forget } from "../api/session";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Secret } from "../ui/copy";
import { Field } from "../ui/form";
import { Card } from "../ui/page";
import { Facts } from "../ui/sheet";
import { Note, Receipt } from "../ui/state";
import { count, duration, exactly } from "../ui/time";
import { UnconfirmedApplications, UnconfirmedDevices } from "../users/unconfirmed";
import type { Status } from "./origin";

const hour = 3600;

// extensionCode is the center's action. It shows the code with the revocations that the site has not confirmed.
export const extensionCode = (site: Schemas["Site"]): Action => ({
	label: "Create a code to extend offline use",
	icon: CalendarPlus,
	question: `With this code, ${site.name} can keep using its current feed (its copy of people and applications) past the expiry date. The code works once, and you can read it out over the phone.`,
	fields: <Field label="Days" name="days" type="number" min={1} step={1} hint={`Leave it empty for the maximum of ${duration(site.max_extension)}.`} autoFocus />,
	run: async (entered) => {
		const body = { duration: Number(entered.text("days")) * 24 * hour };
		const made = await must(call.POST("/api/v1/admin/sites/{id}/extension-code", { params: { path: { id: site.id } }, body }));
		return (
			<Note tone="good">
				<p>
					With this code, {site.name} can use its current copy of people and applications for another {duration(made.duration)}. An administrator of the site enters the code on the Sites page, or runs: keystone site extend
				</p>
				<Secret text={made.code} label="Extension code" />
				<Revocations made={made} />
			</Note>
		);
	},
});

const changes: Record<string, string> = { disabled: "disabled", removed: "no longer assigned to the site, but may still have access there", deleted: "deleted", reduced: "had a credential or permission revoked, but it may still work at the site" };

function Revocations({ made: { revocations, revocation_count: total } }: { made: Schemas["ExtensionCode"] }) {
	if (total === 0) {
		return <p>The site's administrator doesn't need to block anybody now. All access that was revoked in this cluster is revoked at the site too.</p>;
	}
	return (
		<>
			<p>The access listed below was revoked in this cluster, but may still work at the site. Give the site's administrator this list together with the code. The administrator should block the people on the list.</p>
			<ul className="lines">
				{revocations.map(({ id, kind, name, change }) => (
					<li key={id}>
						<span>
							{kind !== "user" && kind !== "other" && `${kind.replace("_", " ")} `}
							{name || id}
						</span>
						<span className="quiet">{changes[change] ?? change}</span>
					</li>
				))}
			</ul>
			{total > revocations.length && <p>This list shows only the first {count.format(revocations.length)} of {count.format(total)} revocations.</p>}
		</>
	);
}

function extended(status: Status) {
	forget(); // a token from after the deadline opens almost nothing
	return <Note tone="good">The feed is now valid until {exactly(status.valid_until ?? "")}. The extension brings no new data, so people whose access was recently revoked may still be able to sign in here. Ask your main cluster's administrator for a list of these people, and block them at this site.</Note>;
}

const enterCode: Action = {
	label: "Enter an extension code",
	icon: CalendarPlus,
	question: "Ask your main cluster's administrator for an extension code. Also ask for a list of the people whose access was revoked after this site's last update. Those people can still sign in here unless you block them.",
	fields: <Field label="Extension code" name="code" required autoComplete="off" spellCheck={false} placeholder="XXXX-XXXX-XXXX-XXXX-XXXX-XXXX" autoFocus />,
	run: async (entered) => extended(await must(call.POST("/api/v1/admin/center/extension", { body: { code: entered.text("code") } }))),
};

const emergency = ({ emergency_extension: seconds, emergency_requested_by: first }: Status["extensions"]): Action => ({
	label: first ? "Confirm the emergency extension" : "Request an emergency extension",
	icon: Siren,
	danger: true,
	question: `Keep using this site's expired copy of people and applications for another ${duration(seconds)}? Users from your main cluster can then sign in here again, even if they were disabled there after the copy was made. Two administrators of this site must confirm. You can use an emergency extension only once for each copy.`,
	run: async () => {
		const status = await must(call.POST("/api/v1/admin/center/emergency-extension"));
		return status.extensions.emergency_used ? extended(status) : <Note>You have asked to keep using this site's expired copy of people and applications. Within one hour, a second administrator must sign in and confirm the extension on this page.</Note>;
	},
});

// Extensions is the site's card for moving the deadline of its feed.
export function Extensions({ status, manages }: { status: Status; manages: boolean }) {
	const left = status.extensions;
	const takesCode = left.max_extension > 0 && !left.code_used;
	const takesEmergency = left.emergency_extension > 0 && !left.emergency_used;
	const without = (used: boolean) => (used ? "Already used. You can get another extension after the main cluster next updates this site" : "Turned off by the main cluster");
	return (
		<Card title="Extend this site's offline use">
			<p>This site's copy of people and applications expires unless the main cluster updates it. To postpone the expiry, get an extension code from the main cluster's administrator. An emergency extension needs no code, but two administrators of this site must agree.</p>
			<Facts
				facts={[
					["Extension code", takesCode ? `Up to ${duration(left.max_extension)}` : without(left.code_used)],
					["Emergency extension", takesEmergency ? `${duration(left.emergency_extension)}. Available only after this site's copy of people and applications has expired` : without(left.emergency_used)],
					["Requested by", left.emergency_requested_by],
				]}
			/>
			{manages && <Actions actions={[takesCode && enterCode, takesEmergency && status.state === "expired" && emergency(left)]} />}
		</Card>
	);
}

// blockByName works after the deadline too, when a fed administrator can't open the list of users.
export const blockByName: Action = {
	label: "Block somebody",
	icon: Ban,
	danger: true,
	question: "Sign a person out, and block them from signing in at this site? Updates from your main cluster do not lift the block.",
	fields: (
		<>
			<Field label="Username, email address or ID" name="user" required autoFocus />
			<Field label="Reason" name="reason" maxLength={200} hint="Optional. This site reports the reason to your main cluster." />
		</>
	),
	run: async (entered) => {
		const id = entered.text("user");
		const { effective, unconfirmed_applications, unconfirmed_devices } = await must(call.POST("/api/v1/admin/users/{id}/block", { params: { path: { id } }, body: { reason: entered.text("reason") } }));
		return (
			<>
				<Receipt effective={effective}>{id} is blocked at this site.</Receipt>
				<UnconfirmedDevices devices={unconfirmed_devices} />
				<UnconfirmedApplications applications={unconfirmed_applications} />
			</>
		);
	},
};
