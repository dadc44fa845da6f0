import type { Schemas } from "../api/client";
import { Facts } from "../ui/sheet";
import { Badges, Note } from "../ui/state";
import { count } from "../ui/time";
import { people } from "./parts";

export type Preview = Schemas["SitePreview"];

export function PreviewFacts({ preview }: { preview: Preview }) {
	const some = (who: Schemas["SomePeople"], meaning: string) => who.count > 0 && <SomePeople who={who} meaning={meaning} />;
	return (
		<>
			{preview.people.count === 0 && <Note tone="warn">The site would get no people.</Note>}
			{preview.losses.map((text) => (
				<Note key={text} tone="warn">
					{text}.
				</Note>
			))}
			{preview.warnings.map((text) => (
				<Note key={text} tone="warn">
					{text}
				</Note>
			))}
			<Facts
				facts={[
					["Address", preview.url],
					["People", some(preview.people, `The site gets the password hashes of ${count.format(preview.password_hashes)} of them.`)],
					["Removed", some(preview.dropped, "If you save, these people will lose their account at the site.")],
					["Not copied", some(preview.administrators, "The accounts of administrators are never copied to a site.")],
					["Can't sign in yet", some(preview.without_credentials, "These people have no password or passkey that will work at the site. The site's administrator can give each of them a link to set a password for the site.")],
					["No second factor at the site", some(preview.need_setup_code, "These people need a second factor, but their authenticator apps won't work at the site. Each of them must set up an authenticator app again there, with a setup code from the site's administrator.")],
					["Passkeys", preview.shares_passkeys ? "Work at the site" : "This cluster's passkeys don't work at the site, because the site's host name is outside the domain that they are bound to (the WebAuthn RP ID)"],
					["Groups", <Badges key="groups" names={preview.groups} empty="none" />],
					["Roles", <Badges key="roles" names={preview.roles} empty="none" />],
					["Applications", <Badges key="clients" names={preview.clients} empty="none" />],
					["Scopes", <Badges key="scopes" names={preview.scopes} empty="none" />],
				]}
			/>
		</>
	);
}

function SomePeople({ who, meaning }: { who: Schemas["SomePeople"]; meaning: string }) {
	const unnamed = who.count - who.usernames.length;
	return (
		<>
			<details open={who.count <= 10}>
				<summary>{people(who.count)}</summary>
				{who.usernames.join(", ")}
				{unnamed > 0 && ` and ${count.format(unnamed)} more`}
			</details>
			<p className="hint">{meaning}</p>
		</>
	);
}
