import { type ReactNode, useState } from "react";
import { call, must, patiently } from "../api/client";
import { useMail, useMay } from "../api/may";
import { groupSource, organizationSource, roleSource, useHasOrganizations } from "../api/sources";
import { useMayManageOrganizations } from "../organizations/organization";
import { useAddress } from "../ui/address";
import { Secret } from "../ui/copy";
import { Check, type Entered, Field, FieldGroup, Form } from "../ui/form";
import { Lookup, Picker } from "../ui/picker";
import { Sheet } from "../ui/sheet";
import { Trouble } from "../ui/state";
import { Expiry, Temporary } from "./credentials";
import { useGeneratedPassword } from "./generatedpassword";
import { IssuedLink, issueLink } from "./links";
import { Standing } from "./standing";
import { type User, nameOf } from "./user";
import { ReasonField, reasonOf } from "./reason";

interface Made {
	user: User;
	access: ReactNode; // how the person gets in
}

async function create(entered: Entered): Promise<Made> {
	const password = entered.secret("password");
	const body = {
		username: entered.text("username"),
		email: entered.text("email") || undefined,
		is_verified: entered.text("is_verified") === "yes",
		first_name: entered.text("first_name"),
		last_name: entered.text("last_name"),
		organization: entered.text("organization") || undefined,
		expires_at: entered.time("expires_at"),
		reason: reasonOf(entered),
		...(password ? { password, must_change_password: entered.checked("must_change_password") } : { without_password: true }),
		...(entered.has("roles") && { roles: entered.all("roles") }),
		...(entered.has("groups") && { groups: entered.all("groups") }),
	};
	const user = await must(call.POST("/api/v1/admin/users", { body }));
	if (password) {
		const access = (
			<Standing user={user} done="is created">
				<p>Send this password to them in a safe way. The password is not shown again.</p>
				<Secret text={password} label="Password" />
			</Standing>
		);
		return { user, access };
	}
	try {
		return { user, access: <IssuedLink link={await patiently(() => issueLink(user))} /> };
	} catch (error) { // the account is there, so the form must not be sent again
		const access = (
			<>
				<Trouble error={error} />
				<p>The account has no invitation yet. To create an invitation link, open the account's page and choose “Help sign in”.</p>
			</>
		);
		return { user, access };
	}
}

export function NewUser({ close }: { close: () => void }) {
	const [made, setMade] = useState<Made>();
	const address = useAddress();
	return made ? (
		<Sheet
			title="Person created"
			close={close}
			footer={
				<div className="buttons">
					<button type="button" className="primary" onClick={() => address.set({ open: made.user.id }, true)}>
						Open {nameOf(made.user)}
					</button>
					<button type="button" onClick={close}>
						Done
					</button>
				</div>
			}
		>
			{made.access}
		</Sheet>
	) : (
		<Sheet title="New person" close={close}>
			<Form submit="Create person" cancel={close} send={create} done={setMade}>
				<NewUserFields />
			</Form>
		</Sheet>
	);
}

function NewUserFields() {
	const administers = useMay()("admin:users");
	const mail = useMail();
	const listedOrganization = useAddress().get("organization");
	const hasOrganizations = useHasOrganizations();
	const managesOrganizations = useMayManageOrganizations();
	const [invited, invite] = useState(administers);
	const [email, setEmail] = useState("");
	const [username, setUsername] = useState<string>(); // once it is not taken from the email address any more
	const [typedPassword, setTypedPassword] = useState<string>();
	const [generatedPassword, generateAnother] = useGeneratedPassword([username ?? "", email]);
	const replacePassword = () => {
		setTypedPassword(undefined);
		generateAnother();
	};
	return (
		<>
			<div className="pair">
				<Field label="First name" name="first_name" />
				<Field label="Last name" name="last_name" />
			</div>
			<Field label="Email" name="email" type="email" hint={mail ? "Optional." : "Optional. No mail server is set up, so nothing is sent to this address."} value={email} onChange={(event) => setEmail(event.target.value)} />
			{email && (
				<FieldGroup legend="Do you know that this address belongs to the person?" name="is_verified">
					<Check type="radio" name="is_verified" value="yes" required label="Yes, mark the address as confirmed" />
					<Check type="radio" name="is_verified" value="no" required label={mail ? "No, send a link to confirm it" : "No, leave it unconfirmed"} hint="LDAP applications don't get an unconfirmed address, and many other applications refuse it." />
				</FieldGroup>
			)}
			<Field label="Username" name="username" required hint="No spaces. The person signs in with this name." value={username ?? email.split("@")[0]} onChange={(event) => setUsername(event.target.value)} />
			{administers && (
				<FieldGroup legend="How the person first signs in" name="entry">
					<Check type="radio" name="entry" value="link" label="With an invitation" hint="You get a link that lets the person choose a password or a passkey. If an identity provider will take the account, the link leads there instead." checked={invited} onChange={() => invite(true)} />
					<Check type="radio" name="entry" value="password" label="With a password that you give them" checked={!invited} onChange={() => invite(false)} />
				</FieldGroup>
			)}
			{!invited && (
				<>
					<div className="with-button">
						<Field label="Password" name="password" value={typedPassword ?? generatedPassword} onChange={(event) => setTypedPassword(event.target.value)} required />
						<button type="button" onClick={replacePassword}>
							Generate another
						</button>
					</div>
					<Temporary checked />
				</>
			)}
			{hasOrganizations && managesOrganizations && <Lookup label="Organization" name="organization" source={organizationSource} defaultValue={listedOrganization} hint="Optional. An organization's people can use only the applications that admit one of their roles or groups." />}
			{administers && <Picker legend="Groups" name="groups" source={groupSource} />}
			{administers && <ReasonField />}
			{administers && <Picker legend="Roles" name="roles" source={roleSource} chosen={["user"]} />}
			<Expiry />
		</>
	);
}
