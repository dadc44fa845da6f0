import { KeyRound, Link2Off, Smartphone, Trash2 } from "lucide-react";
import { api, call, must, type Schemas } from "../api/client";
import { allows, useMay } from "../api/may";
import { APIKeys } from "../apikeys/apikeys";
import { DevicePasswords } from "../apikeys/devicepasswords";
import { AllCredentials } from "../apikeys/made";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Secret } from "../ui/copy";
import { type Editable, EditCard } from "../ui/edit";
import { Check, type Entered, Field, Select } from "../ui/form";
import { Card } from "../ui/page";
import { confirmation, Loaded, Note, Pending, Receipt } from "../ui/state";
import { Time, exactly, localTime } from "../ui/time";
import { SSHCredentials } from "./ssh";
import { SetupCodeNote, setupCodeAction } from "./block";
import { oneTimeCodeAction } from "./helpdesk";
import { linkAction } from "./links";
import { type User, directoryOf, nameOf } from "./user";

export const Temporary = ({ checked }: { checked?: boolean }) => (
	<Check label="The person must choose another password at sign-in" name="must_change_password" defaultChecked={checked} />
);

export const Expiry = ({ at }: { at?: string | null }) => (
	<Field label="Account expiry date" name="expires_at" type="datetime-local" defaultValue={localTime(at)} hint="Leave this empty for no expiry. When the account expires, its sessions and tokens end too." />
);

const readRules = (entered: Entered) => ({
	must_change_password: entered.checked("must_change_password"),
	expires_at: (entered.time("expires_at") ?? null) as User["expires_at"], // null: never
	owner: entered.text("owner"),
});

const readSiteRules = (entered: Entered) => ({ must_change_password: entered.checked("must_change_password") });

// The server makes no link or code for an account that is stopped or paused. It does for one that is only locked.
export const canSignIn = ({ obstacle }: User) => !obstacle || obstacle.kind === "must_prove" || obstacle.decision === "user_locked" || obstacle.decision === "provider_withdrawn";

// Credentials are what somebody proves who they are with.
export function Credentials({ user }: { user: Editable<User> }) {
	const { row } = user;
	return (
		<div className="split">
			<div className="fields">
				<Password user={row} />
				<Factors user={row} />
				<APIKeys id={row.id} of={row} />
				<DevicePasswords user={row} />
				<SSHCredentials user={row} />
				<AllCredentials id={row.id} />
			</div>
			{!(row.fed && row.no_password) && (
				<EditCard title="Rules" of={{ ...user, allowed: allows(row, "administer_user") }} read={row.fed ? readSiteRules : readRules}>
					{(user) => (
						<>
							{!user.fed && <Expiry at={user.expires_at} />}
							{!user.no_password && <Temporary checked={user.must_change_password} />}
							{!user.fed && <Field label="Owner" name="owner" defaultValue={user.owner} readOnly={!allows(row, "change_owner")} hint="Enter “local” for Keystone, “ldap:NAME” for an LDAP directory, or “provider:NAME” for an identity provider. A new owner ends the password. With a directory, all sessions end too." />}
						</>
					)}
				</EditCard>
			)}
		</div>
	);
}

export const setPasswordAction = (user: User): Action => ({
	label: "Set a password",
	icon: KeyRound,
	question: `Give ${nameOf(user)} a new password? The old one stops working, and all sessions end.`,
	loss: { kind: "user", name: user.id, action: "set_password" },
	fields: (
		<>
			<Field label="New password" name="new_password" hint="Leave this empty to generate a password." autoFocus />
			<Temporary checked />
		</>
	),
	run: async (entered) => {
		const body = { new_password: entered.secret("new_password") || undefined, must_change_password: entered.checked("must_change_password") };
		const { temporary_password: made, effective, warning } = await must(call.POST("/api/v1/admin/users/{id}/reset-password", { params: { path: { id: user.id } }, body }));
		const result = made ? (
			<Note tone="good">
				<p>
					The new password of {nameOf(user)} is shown only now. {effective && confirmation(effective)}
					<Pending sites={effective?.pending_sites} />
				</p>
				<Secret text={made} label="Password" />
			</Note>
		) : (
			<Receipt effective={effective}>{nameOf(user)} has the new password.</Receipt>
		);
		return (
			<>
				{result}
				{warning && <Note tone="warn">{warning}</Note>}
			</>
		);
	},
});

function Password({ user }: { user: User }) {
	const isSelf = api.useQuery("get", "/api/v1/users/me", {}, { staleTime: Number.POSITIVE_INFINITY }).data?.id === user.id;
	const name = nameOf(user);
	const may = useMay();
	const whyNoReset =
		may("support:users") && !may("admin:users") && user.protected_because
			? `The help desk can't reset this password, because ${name} ${user.protected_because}. Ask an administrator.`
			: `You can't reset this password. You would need the scope admin:users, and also every role and group that ${name} has. Ask another administrator.`;
	const withdraw: Action = {
		label: "Withdraw the link",
		icon: Link2Off,
		question: `Withdraw the invitation or reset link for ${name}? The link stops working immediately.`,
		run: async () => {
			await must(call.DELETE("/api/v1/admin/users/{id}/setup-link", { params: { path: { id: user.id } } }));
			return <Note tone="good">The link no longer works.</Note>;
		},
	};
	const directory = directoryOf(user);
	const linked = user.setup_link_expires_at;
	return (
		<Card title="Password">
			<p>
				{directory ? `The LDAP directory “${directory}” checks the password.` : `${name} has ${user.no_password ? "no" : user.site_password ? "a site" : "a"} password.`}{" "}
				{user.fed && `${user.site_password ? "That password" : "A password that you set here"} works only at this site. It stops working when the person's password changes at the center (your main cluster). `}
				{linked ? `A link for choosing a password was created for this person, and is valid until ${exactly(linked)}.` : !directory && allows(user, "create_setup_link") && (canSignIn(user) ? "You can create a link that lets this person choose a password." : `You can't create a link for choosing a password now. ${user.obstacle?.cause}`)}
				{user.setup_link_delivery && (user.setup_link_delivery === "failed" ? " But the email with the link was not sent, so the person doesn't have the link. Create a new link." : " The email with the link has not been sent yet.")}
			</p>
			{!directory && !allows(user, "set_password") && !allows(user, "create_setup_link") && (
				<p className="quiet">{isSelf ? "Change your own password on your account page." : whyNoReset}</p>
			)}
			{!directory && (
				<Actions actions={[canSignIn(user) && allows(user, "create_setup_link") && linkAction(user), Boolean(linked) && allows(user, "revoke_setup_link") && withdraw, allows(user, "set_password") && setPasswordAction(user)]} />
			)}
		</Card>
	);
}

const kinds: Record<string, string> = { totp: "Authenticator app", passkey: "Passkey", email: "Codes by email", sms: "Codes by SMS", recovery_codes: "Recovery codes" };

const removeFactorsAction = (user: User): Action => ({
	label: "Remove all second factors",
	icon: Smartphone,
	danger: true,
	question: `Remove all second factors of ${nameOf(user)}? First make sure that the request really comes from this person. All of the person's sessions end${user.setup_link_expires_at ? ", and their link for choosing a password stops working" : ""}. If a second factor is required, you get a setup code, which the person needs to set up a new one.`,
	loss: { kind: "user", name: user.id, action: "remove_factors" },
	run: async () => {
		const { effective, setup_code: code } = await must(call.DELETE("/api/v1/admin/users/{id}/factors", { params: { path: { id: user.id } } }));
		return (
			<>
				<Receipt effective={effective}>{nameOf(user)} no longer has a second factor.{!code && " They can set up a new one on their account page, under Security."}</Receipt>
				{user.no_password && !directoryOf(user) && <Note tone="warn">{nameOf(user)} has no password. Unless they sign in through an identity provider, they now need a link to choose one.</Note>}
				{code && <SetupCodeNote user={user} {...code} />}
			</>
		);
	},
});

function Factors({ user }: { user: User }) {
	const name = nameOf(user);
	const path = { params: { path: { id: user.id } } };
	const query = api.useQuery("get", "/api/v1/admin/users/{id}/factors", path);
	const removeOne = (factors: Schemas["Factor"][]): Action => ({
		label: "Remove a second factor",
		icon: Trash2,
		danger: true,
		question: `Which second factor do you want to remove for ${name}? The person will be signed out wherever they signed in with that factor.`,
		fields: <Select label="Factor" name="factor" options={factors.map((factor) => [factor.id, `${kinds[factor.kind] ?? factor.kind}: ${factor.name ?? factor.phone ?? `added ${exactly(factor.created_at)}`}`])} />,
		run: async (entered) => {
			const { effective } = await must(call.DELETE("/api/v1/admin/users/{id}/factors/{factor_id}", { params: { path: { id: user.id, factor_id: entered.text("factor") } } }));
			return <Receipt effective={effective}>The second factor is removed.</Receipt>;
		},
	});
	return (
		<Card title="Second factors">
			<Loaded query={query} size="2.5rem">
				{({ factors }) => (
					<>
						{factors.length > 0 ? (
							<ul className="lines">
								{factors.map((factor) => (
									<li key={factor.id}>
										<span>
											{kinds[factor.kind] ?? factor.kind} <span className="quiet">{factor.codes_left === undefined ? (factor.name ?? factor.phone) : `${factor.codes_left} left`}</span>
										</span>
										<Time at={factor.last_used_at} empty="never used" />
									</li>
								))}
							</ul>
						) : (
							<p className="quiet">None.</p>
						)}
						{user.needs_setup_code && <Note tone="warn">{name} needs a second factor. To set one up, the person must enter a setup code. An administrator creates that code on this page.</Note>}
						<Actions
							actions={[
								user.needs_setup_code && user.is_active && !user.blocked && allows(user, "create_setup_code") && setupCodeAction(user),
								factors.length > 0 && canSignIn(user) && allows(user, "create_one_time_code") && oneTimeCodeAction(user),
								factors.length > 1 && allows(user, "remove_factors") && removeOne(factors),
								factors.length > 0 && allows(user, "remove_factors") && removeFactorsAction(user),
							]}
						/>
					</>
				)}
			</Loaded>
		</Card>
	);
}
