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
			{preview.people.count === 0 && <Note tone="warn">Nobody would travel.</Note>}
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
					["People", some(preview.people, `${count.format(preview.password_hashes)} with a password hash.`)],
					["Removed", some(preview.dropped, "If you save, these people will lose their account at the site.")],
					["Stay behind", some(preview.administrators, "Administrators never travel.")],
					["Need a reset link", some(preview.without_credentials, "These people have no password or passkey that works at the site.")],
					["Need a setup code", some(preview.need_setup_code, "These people must add a second factor at the site. To do so, they need a setup code from the site's administrator.")],
					["Passkeys", preview.shares_passkeys ? "Work at the site" : "Passkeys don't work at the site, because the site's address is outside the passkey domain"],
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
