import { Link2 } from "lucide-react";
import { call, must, patiently, type Schemas } from "../api/client";
import type { Action } from "../ui/action";
import { Note, Trouble } from "../ui/state";
import { Lifetime, LinkTable } from "../users/links";

// inviteImported makes links for the people of an import. After a failure it still shows those that it has: nobody can get them again.
export const inviteImported = (id: string): Action => ({
	label: "Invite the imported people",
	icon: Link2,
	question: "Create an invitation link for each imported person who can't sign in yet. People who already have a link are skipped. To print or email invitations, select the people on the People page instead.",
	fields: <Lifetime invitation />,
	run: async (entered) => {
		const links: Schemas["ImportInvitation"][] = [];
		const part = (after?: string) => must(call.POST("/api/v1/admin/imports/{id}/invitations", { params: { path: { id } }, body: { after, expires_in: entered.number("expires_in") } }));
		let failure: unknown;
		try {
			let after: string | undefined;
			do {
				const { invitations, next } = await patiently(() => part(after));
				links.push(...invitations);
				after = next;
			} while (after);
		} catch (error) {
			failure = error;
		}
		return (
			<div className="fields">
				{failure !== undefined && <Trouble error={failure} />}
				{links.length > 0 ? <LinkTable links={links} /> : failure === undefined && <Note>No links were needed. Each imported person can already sign in or has an invitation link.</Note>}
			</div>
		);
	},
});
