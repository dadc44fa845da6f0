import { useState } from "react";
import { allows } from "../api/may";
import { type Editable, EditCard } from "../ui/edit";
import { Check, type Entered, Field, Lines } from "../ui/form";
import { Card } from "../ui/page";
import { Pairs } from "../ui/pairs";
import { Facts } from "../ui/sheet";
import { Badges } from "../ui/state";
import { exactly } from "../ui/time";
import { UserPosix } from "./posix";
import type { User } from "./user";

const read = (entered: Entered) => ({
	first_name: entered.text("first_name"),
	last_name: entered.text("last_name"),
	display_name: entered.text("display_name"),
	username: entered.text("username"),
	email: entered.text("email"),
	is_verified: entered.checked("is_verified"),
	phone: entered.text("phone"),
	phone_verified: entered.checked("phone_verified"),
	locale: entered.text("locale"),
	bio: entered.text("bio"),
	attributes: entered.pairs("attributes"),
});

export function Profile({ user }: { user: Editable<User> }) {
	const { row } = user;
	// The API keeps a restricted shell unless the request names it, so a removed row is sent as an empty value.
	const noShells = { loginShell: "", directoryLoginShell: "" };
	// The API takes a new address as unconfirmed unless the same request says otherwise.
	const save: Editable<User>["save"] = (changed, version) =>
		user.save({ ...("email" in changed && { is_verified: row.is_verified }), ...("phone" in changed && { phone_verified: row.phone_verified }), ...changed, ...("attributes" in changed && { attributes: { ...noShells, ...changed.attributes } }) }, version);
	return (
		<div className="split">
			<EditCard title="Profile" of={{ ...user, save }} read={read}>
				{(user) => <ProfileFields user={user} />}
			</EditCard>
			<div className="fields">
				<Card title="Account">
					<Facts
						facts={[
							["Groups", <Badges key="groups" names={row.groups} empty="none" />],
							["Roles", <Badges key="roles" names={row.roles} empty="none" />],
							["New email", row.pending_email && `${row.pending_email} (not confirmed yet)`],
							["Status", row.hold && (row.hold === "locked_down" ? "Locked down until an administrator recovers the account" : "Disabled until an administrator enables the account")],
							["Last confirmed", row.confirmation && exactly(row.confirmation.confirmed_at)],
							["Sessions work until", row.confirmation?.sessions_until && exactly(row.confirmation.sessions_until)],
							["Keys work until", row.confirmation?.keys_until && exactly(row.confirmation.keys_until)],
							["Expires", row.expires_at && expiry(row.expires_at)],
							["Created", exactly(row.created_at)],
							["ID", row.id],
							["External ID", row.external_id],
						]}
					/>
				</Card>
				<UserPosix user={row} />
			</div>
		</div>
	);
}

function ProfileFields({ user }: { user: User }) {
	const [verified, setVerified] = useState({ email: user.is_verified, phone: user.phone_verified });
	const emailHint = user.username.includes("@") ? "A new address doesn't change the username, because applications may know the person by it. To rename the person, enter the address as the username too." : "Optional.";
	const box = (what: "email" | "phone") => ({ checked: verified[what], onChange: () => setVerified({ ...verified, [what]: !verified[what] }) });
	return (
		<>
			<div className="pair">
				<Field label="First name" name="first_name" defaultValue={user.first_name} />
				<Field label="Last name" name="last_name" defaultValue={user.last_name} />
			</div>
			<div className="pair">
				<Field label="Username" name="username" defaultValue={user.username} readOnly={!allows(user, "rename_user")} required />
				<Field label="Name that others see" name="display_name" defaultValue={user.display_name} hint={user.display_name ? "This is shown instead of the first and last name. Empty it to show those." : undefined} />
			</div>
			<Field label="Email" name="email" type="email" defaultValue={user.email} readOnly={!allows(user, "change_email")} hint={emailHint} onChange={({ target }) => setVerified({ ...verified, email: user.is_verified && target.value === user.email })} />
			<Check label="The email address is confirmed" name="is_verified" hint={user.email_in_doubt ? "This address dates from before a recovery or a move between organizations. Confirm it only if it is the person's own, and nobody else can read it." : undefined} {...box("email")} />
			<div className="pair">
				<Field label="Phone" name="phone" type="tel" defaultValue={user.phone} readOnly={!allows(user, "administer_user")} onChange={({ target }) => setVerified({ ...verified, phone: user.phone_verified && target.value === user.phone })} />
				<Field label="Language" name="locale" defaultValue={user.locale} placeholder="en-US" />
			</div>
			<Check label="The phone number is confirmed" name="phone_verified" {...box("phone")} />
			<Lines label="About" name="bio" values={[user.bio]} />
			<Pairs legend="Attributes" name="attributes" values={user.attributes} columns={["Attribute", "Value"]} add="Add an attribute" hint="Custom fields, such as a department. The person can't change them. Applications can receive these fields as claims, and might grant access based on them." />
		</>
	);
}

// expiry names the last day of an account that was given one on the command line or in a file: it ends at midnight, UTC.
function expiry(time: string): string {
	const at = Date.parse(time);
	return at % 86_400_000 === 0 ? `At the end of ${new Date(at - 1).toLocaleDateString("en", { dateStyle: "medium", timeZone: "UTC" })} (UTC)` : exactly(time);
}
