import { Ban, CalendarClock, LifeBuoy, LockKeyholeOpen, LogOut, ShieldAlert, Trash2, UserCheck, UserX } from "lucide-react";
import { call, must } from "../api/client";
import { allows } from "../api/may";
import { AfterLockDown } from "../apikeys/made";
import { EndedRenewals } from "../cluster/endedrenewals";
import { useSite } from "../sites/origin";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Field } from "../ui/form";
import type { Choice, Menu } from "../ui/menu";
import { Note, Receipt } from "../ui/state";
import { counted, exactly, localTime } from "../ui/time";
import { deleteUser, endSessions, pathOf, setActive } from "./actions";
import { blockAction, liftAction, setupCodeAction } from "./block";
import { canSignIn, setPasswordAction } from "./credentials";
import { lockAction, offboardAction, oneTimeCodeAction } from "./helpdesk";
import { linkAction, linkBeforeCodeAction } from "./links";
import { lostDeviceAction, recoverAction, useCredentials } from "./recovery";
import { Standing } from "./standing";
import { UnconfirmedApplications, UnconfirmedDevices } from "./unconfirmed";
import { isNewcomer, type User, directoryOf, isLocked, isLockedDown, nameOf } from "./user";

// UserActions are the two buttons on a person's page. An account that is stopped also has a button that undoes this.
export function UserActions({ user, close }: { user: User; close: () => void }) {
	const atSite = Boolean(useSite() || user.fed);
	const hasProvider = useCredentials(user).data?.credentials.some(({ type }) => type === "connected_account");
	const onlyPasskeys = Boolean(user.no_password) && !directoryOf(user) && !hasProvider;
	const isStopped = !user.is_active || Boolean(user.suspended_by?.includes("import"));
	const wayBack = isLockedDown(user) ? allows(user, "set_password") && recoverAction(user) : enableAction(user);
	const undo = [!user.fed && isStopped && allows(user, "enable_user") && wayBack, Boolean(user.blocked) && allows(user, "unblock_user") && liftAction(user)];
	return <Actions actions={undo} menus={[helpSignIn(user, onlyPasskeys), stopAccess(user, atSite, close)]} />;
}

const lostDevice = (user: User): Choice => ({ situation: "Lost a device", about: "Remove what was on the phone or laptop, and get them back in.", action: lostDeviceAction(user) });

function helpSignIn(user: User, onlyPasskeys: boolean): Menu {
	const may = (action: string) => canSignIn(user) && allows(user, action);
	const ownPassword = !directoryOf(user) && !user.confirmation;
	const isOwned = Boolean(user.confirmation) && user.is_active;
	return {
		label: "Help sign in",
		icon: LifeBuoy,
		choices: [
			isLocked(user) && allows(user, "unlock_user") && { situation: "Is locked out", about: "Unlock the account now.", action: unlockAction(user) },
			ownPassword && may("create_setup_link") && { situation: isNewcomer(user) ? "Needs an invitation" : "Forgot the password", about: isNewcomer(user) ? "Create a link with which they sign in for the first time." : "Create a link with which they choose a password.", action: linkAction(user) },
			isOwned && allows(user, "enable_user") && { situation: "Can't reach their identity provider", about: "Confirm the person in its place.", action: confirmAction(user) },
			isOwned && allows(user, "change_owner") && { situation: "Has a new account at their identity provider", about: "Let the provider link this account once more.", action: renewLinkAction(user), rare: true },
			may("end_sessions") && lostDevice(user),
			user.has_second_factor && may("create_one_time_code") && { situation: "Left the phone at home", about: "Create a code that replaces the second factor once.", action: onlyPasskeys ? linkBeforeCodeAction(user) : oneTimeCodeAction(user) },
			user.needs_setup_code && may("create_setup_code") && { situation: "Is asked for a setup code", about: "Create the code for setting up a second factor.", action: setupCodeAction(user) },
			ownPassword && may("set_password") && { situation: "Can't open a link", about: "Set a password, and pass it on yourself.", action: setPasswordAction(user), rare: true },
			!user.fed && isLockedDown(user) && allows(user, "enable_user") && { situation: "Was locked down by mistake", about: "Enable the account with its old credentials.", action: enableUnchangedAction(user), rare: true },
		],
	};
}

function stopAccess(user: User, atSite: boolean, close: () => void): Menu {
	const may = (action: string) => allows(user, action);
	const local = !user.fed;
	const localAndActive = local && (user.is_active || Boolean(user.disabled_until));
	const onlyDisables = (action: string) => localAndActive && may("disable_user") && !may(action); // such as the help desk
	return {
		label: "Stop access…",
		icon: Ban,
		danger: true,
		choices: [
			may("end_sessions") && lostDevice(user),
			may("end_sessions") && { situation: "Stayed signed in somewhere", about: "End all sessions. Their password and second factors keep working.", action: endSessionsAction(user) },
			atSite && !user.blocked && may("block_user") && { situation: "Must not use this site", about: "Block the account here, whatever the main cluster says.", action: blockAction(user) },
			localAndActive && may("disable_user") && { situation: "Away for now", about: "Disable the account. Its groups and roles stay.", action: disableAction(user) },
			local && may("offboard_user") && { situation: "Has left", about: "Off-board: remove groups, roles and credentials for good.", action: offboardAction(user) },
			onlyDisables("offboard_user") && { situation: "Has left", about: "Disable the account, and ask an administrator to off-board them.", action: disableAction(user) },
			localAndActive && may("administer_user") && { situation: "Leaves on a date", about: "Let the account expire then.", action: expireAction(user) },
			local && may("lock_down_user") && { situation: "Account may be stolen", about: "Lock down: keep everybody out until you recover the account.", action: lockDownAction(user) },
			onlyDisables("lock_down_user") && { situation: "Account may be stolen", about: "Disable the account, and ask an administrator to lock it down.", action: disableAction(user) },
			local && !user.is_active && may("delete_user") && { situation: "Account is no longer needed", about: "Delete the account for good.", action: deleteAction(user, close) },
			user.is_active && user.locked_by !== "administrator" && may("lock_user") && { situation: "Must wait for an administrator", about: "Lock the account. The help desk can't unlock it.", action: lockAction(user), rare: true },
		],
	};
}

const keysAreGone = "Revoked API keys and device passwords, such as those for Wi-Fi, don't come back. The person has to create new ones.";

function sessionsEnded(ended: { sessions_terminated: number; browsers_signed_out?: number }): string {
	const n = ended.sessions_terminated + (ended.browsers_signed_out ?? 0);
	return n === 0 ? "No session was open." : `${counted(n, "session")} ended.`;
}

const unlockAction = (user: User): Action => ({
	label: "Unlock",
	icon: LockKeyholeOpen,
	run: async () => <Standing done="is unlocked" user={await must(call.POST("/api/v1/admin/users/{id}/unlock", pathOf(user)))} />,
});

const enableAction = (user: User): Action => ({
	label: "Enable",
	icon: UserCheck,
	question: `Enable ${nameOf(user)}?`,
	loss: { kind: "user", name: user.id, change: { is_active: true } },
	run: async () => <Standing done="is enabled" user={await setActive(user, true)} />,
});

const confirmAction = (user: User): Action => ({
	...enableAction(user),
	label: "Confirm",
	question: `Confirm that ${nameOf(user)} still belongs to your organization? The identity provider's limits begin again, and a suspension by the provider ends.`,
});

const renewLinkAction = (user: User): Action => ({
	label: "Renew the link",
	icon: UserCheck,
	question: `Link the account of ${nameOf(user)} to the next person who signs in at the identity provider with its email address?`,
	run: async () => {
		await must(call.PATCH("/api/v1/admin/users/{id}", { ...pathOf(user), body: { owner: user.owner } }));
		return <Note tone="good">The next sign-in at the provider renews the link.</Note>;
	},
});

const enableUnchangedAction = (user: User): Action => ({
	...enableAction(user),
	label: "Enable with the old credentials",
	danger: true,
	question: `Enable ${nameOf(user)} without replacing their credentials? Go on only if you are sure that nobody has stolen them.`,
	loss: { kind: "user", name: user.id, change: { is_active: true, false_alarm: true } },
	run: async () => <Standing done="is enabled" user={await must(call.PATCH("/api/v1/admin/users/{id}", { ...pathOf(user), body: { is_active: true, false_alarm: true } }))} />,
});

const endSessionsAction = (user: User): Action => ({
	label: "End sessions",
	icon: LogOut,
	question: `Sign ${nameOf(user)} out everywhere?`,
	loss: { kind: "user", name: user.id, action: "end_sessions" },
	consequences: [keysAreGone],
	run: async () => {
		const ended = await endSessions(user);
		return <Receipt effective={ended.effective}>{nameOf(user)} is signed out everywhere. {sessionsEnded(ended)}</Receipt>;
	},
});

const disableAction = (user: User): Action => ({
	label: "Disable",
	icon: UserX,
	question: `Disable ${nameOf(user)}?`,
	loss: { kind: "user", name: user.id, change: { is_active: false } },
	consequences: [keysAreGone],
	run: async () => <Receipt effective={(await setActive(user, false)).effective}>{nameOf(user)} is disabled.</Receipt>,
});

const expireAction = (user: User): Action => ({
	label: "Set the expiry date",
	icon: CalendarClock,
	question: `When does ${nameOf(user)} leave? From then on they can't sign in, and their sessions and tokens end. Groups and roles stay until you off-board the person.`,
	fields: <Field label="Access ends" name="expires_at" type="datetime-local" required min={localTime(new Date().toISOString())} defaultValue={localTime(user.expires_at)} autoFocus />,
	run: async (entered) => {
		const end = entered.time("expires_at")!;
		const { effective } = await must(call.PATCH("/api/v1/admin/users/{id}", { ...pathOf(user), body: { expires_at: end } }));
		return <Receipt effective={effective}>The account of {nameOf(user)} expires on {exactly(end)}.</Receipt>;
	},
});

const lockDownAction = (user: User): Action => ({
	label: "Lock down",
	icon: ShieldAlert,
	danger: true,
	question: `Lock down ${nameOf(user)}? Keystone disables the account, and revokes all its sessions, tokens and keys.`,
	loss: { kind: "user", name: user.id, action: "lock_down" },
	consequences: ["The invitations, reset links and API keys that they created for others are revoked, and so are the passwords that they reset.", "Their password and second factors stay, but open nothing during the lock-down. Recovering the account replaces them."],
	run: async () => {
		const ended = await must(call.POST("/api/v1/admin/users/{id}/lock-down", pathOf(user)));
		return (
			<>
				<Receipt effective={ended.effective}>The account of {nameOf(user)} is disabled, and its tokens and keys are revoked. {sessionsEnded(ended)}</Receipt>
				<AfterLockDown made={ended.made_for_others?.credentials} />
				<EndedRenewals names={ended.ended_renewals?.names} />
				<UnconfirmedDevices devices={ended.unconfirmed_devices} />
				<UnconfirmedApplications applications={ended.unconfirmed_applications} />
			</>
		);
	},
});

const deleteAction = (user: User, close: () => void): Action => ({
	label: "Delete",
	icon: Trash2,
	danger: true,
	question: `Delete ${nameOf(user)} for good?`,
	loss: { kind: "user", name: user.id, delete: true },
	run: async () => {
		await deleteUser(user);
		close();
		return null;
	},
});
