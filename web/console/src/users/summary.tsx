import { api, type Schemas } from "../api/client";
import { allows, useMay } from "../api/may";
import { EventLines } from "../audit/history";
import { Sentence } from "../audit/latest";
import { Card } from "../ui/page";
import { Facts } from "../ui/sheet";
import { Loaded, Note } from "../ui/state";
import { Time, exactly } from "../ui/time";
import { pathOf } from "./actions";
import { titleOf } from "./helpdesk";
import { useCredentials } from "./recovery";
import { type User, directoryOf } from "./user";

// Summary answers the first questions of a call to the help desk.
export function Summary({ user }: { user: User }) {
	const seesSignIns = useMay()("read:audit") || allows(user, "end_sessions");
	return (
		<div className="columns">
			<Card title="How they sign in">
				<Loaded query={useCredentials(user)} size="6rem">
					{({ credentials }) => <WaysIn user={user} credentials={credentials} />}
				</Loaded>
			</Card>
			<Card title="Latest sign-ins">{seesSignIns ? <SignIns user={user} /> : <p className="quiet">You can see only the sign-ins of people whom you may help.</p>}</Card>
		</div>
	);
}

function describePassword(user: User): string {
	if (directoryOf(user)) {
		return `Checked by the directory “${directoryOf(user)}”. If it is forgotten, reset it there.`;
	}
	if (user.no_password) {
		return "None";
	}
	return user.must_change_password ? "Temporary, to be replaced at the next sign-in" : "Checked by Keystone";
}

function WaysIn({ user, credentials }: { user: User; credentials: Schemas["Credential"][] }) {
	const ofType = (...types: string[]) => credentials.filter(({ type }) => types.includes(type));
	const names = (type: string) => ofType(type).map(({ name, title }) => name || title).join(", ");
	const providers = ofType("connected_account").map(({ name }) => name).filter((name) => name !== directoryOf(user));
	const codes = ofType("authenticator_app", "email_codes", "sms_codes").map(titleOf).join(", ");
	return (
		<Facts
			facts={[
				["Username", user.username],
				["Password", describePassword(user)],
				["Password expires", user.password_expires_at && exactly(user.password_expires_at)],
				["Lost password", user.password_lost && "Reported, so a reset of second factors gives a setup code."],
				["Passkeys", names("passkey")],
				["Providers", providers.join(", ")],
				["Second factor", codes || (!user.has_second_factor && (user.needs_setup_code ? "None. They need a setup code to add one." : "None"))],
				["Device passwords", names("device_password")],
				["SSH keys", names("ssh_key")],
				["Unused link", user.setup_link_expires_at && `Works until ${exactly(user.setup_link_expires_at)}`],
			]}
		/>
	);
}

function SignIns({ user }: { user: User }) {
	const query = api.useQuery("get", "/api/v1/admin/users/{id}/sign-ins", pathOf(user), { refetchInterval: 15_000 });
	return (
		<Loaded query={query} size="6rem">
			{({ events, last_refusal: refused, partial }) => (
				<>
					{refused && (
						<Note tone={events.some(({ time }) => Date.parse(time) > Date.parse(refused.time)) ? "plain" : "warn"}>
							Last refused <Time at={refused.time} />: <Sentence event={refused} />
						</Note>
					)}
					{events.length > 0 ? <EventLines events={events} /> : <p className="quiet">No recent attempt was found.</p>}
					{partial && <p className="hint">Only the newest part of the audit log was searched.</p>}
				</>
			)}
		</Loaded>
	);
}
