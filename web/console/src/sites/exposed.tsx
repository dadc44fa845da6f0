import { useInfiniteQuery } from "@tanstack/react-query";
import { Download, KeyRound } from "lucide-react";
import { Link } from "wouter";
import { call, must, patiently, type Schemas } from "../api/client";
import { useMay } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { csvOf } from "../ui/csv";
import { download } from "../ui/file";
import { Card } from "../ui/page";
import { Badge, Loaded, Note, Trouble } from "../ui/state";
import { LinkTable } from "../users/links";
import type { Site } from "./attention";
import { ShowMore, byCursor, people } from "./parts";

type Person = Schemas["ExposedPerson"];

// Exposed lists whose password hashes a site was ever sent.
export function Exposed({ site }: { site: Site }) {
	const { id } = site;
	const resets = useMay()("admin:users");
	const retired = site.state === "retired";
	const query = useInfiniteQuery({
		queryKey: ["exposed people", id],
		queryFn: ({ pageParam: cursor }) => must(call.GET("/api/v1/admin/sites/{id}/exposed", { params: { path: { id }, query: { cursor } } })),
		...byCursor,
	});
	const listed = query.data?.pages.flatMap((page) => page.people) ?? [];
	const restored = query.data?.pages[0]?.restored_at !== undefined;
	const due = query.hasNextPage || listed.some((person) => person.needs_reset);
	return (
		<Card title="Passwords sent to this site">
			<p>The site's machines store password hashes. A thief could try to crack these hashes, and then use the passwords to sign in to this cluster. If a person has a second factor, the password alone is not enough. {!retired && "If the site's machines are stolen, first retire the site. Then reset the passwords on this page."}</p>
			{restored && <Note tone="warn">This list may be incomplete, because this cluster was restored from a backup. The list omits people who were first copied to the site after the backup was made.</Note>}
			{retired && resets && <Actions actions={[due && resetAll(site)]} />}
			<Loaded query={query} size="6rem">
				{() =>
					listed.length > 0 ? (
						<ul className="lines roomy">
							{listed.map((person) => (
								<li key={person.id}>
									<span>
										<Link href={`/users?open=${person.id}&tab=credentials`}>{person.username}</Link> <span className="quiet">{person.has_second_factor ? "has a second factor." : "has no second factor."}
											{person.directory && ` Keystone can't reset this person's password, because the LDAP directory “${person.directory}” manages it. If the site's machines are stolen, change the password in that directory.`}</span>
									</span>
									{retired && (person.needs_reset ? <Badge tone="warn">Needs a reset</Badge> : <Badge tone="good">Old password revoked</Badge>)}
								</li>
							))}
						</ul>
					) : (
						<p className="quiet">None.</p>
					)
				}
			</Loaded>
			<ShowMore query={query} />
		</Card>
	);
}

// resetAll still shows the links that it has after a failure: nobody can get them again.
const resetAll = (site: Site): Action => ({
	label: "Reset the passwords",
	icon: KeyRound,
	danger: true,
	question: `Sign out everybody who is marked “Needs a reset”, and reset their passwords? Their passwords may have been exposed at ${site.name}. For each person, you get a link for choosing a new password. Stay on this page until you have saved the links.`,
	run: async () => {
		const part = (cursor?: string) => must(call.POST("/api/v1/admin/sites/{id}/exposed/reset", { params: { path: { id: site.id } }, body: { cursor } }));
		const touched: Person[] = [];
		let failure: unknown;
		try {
			let cursor: string | undefined;
			do {
				const answer = await patiently(() => part(cursor));
				touched.push(...answer.people.filter((person) => person.reset_url || person.problem));
				cursor = answer.next_cursor ?? undefined;
			} while (cursor);
		} catch (error) {
			failure = error;
		}
		return (
			<div className="fields">
				{failure !== undefined && <Trouble error={failure} />}
				{touched.length > 0 ? <ResetLinks site={site} touched={touched} /> : failure === undefined && <Note>No password needed a reset.</Note>}
			</div>
		);
	},
});

function ResetLinks({ site, touched }: { site: Site; touched: Person[] }) {
	const links = touched.filter((person) => person.reset_url).map(({ username, reset_url: url }) => ({ username, url }));
	const failed = touched.filter((person) => person.problem);
	const rows = touched.map((person) => [person.username, person.email, person.reset_url ?? "", person.problem ?? ""]);
	return (
		<>
			{failed.length > 0 && (
				<Note tone="bad">
					<p>Keystone could not create a password reset link for {people(failed.length)}:</p>
					<ul>
						{failed.map(({ id, username, problem, needs_reset: stillWorks }) => (
							<li key={id}>
								{username}: {problem} {stillWorks ? "This person's password was not reset, and still works. Fix the problem, then choose “Reset the passwords” again." : "The old password is revoked. Fix the problem, then open this person's page and create a link to choose a password."}
							</li>
						))}
					</ul>
				</Note>
			)}
			{links.length > 0 && <LinkTable links={links} />}
			<div className="buttons">
				<button type="button" className="primary" onClick={() => download(csvOf([["username", "email", "reset_url", "problem"], ...rows]), `${site.name}-reset-links`, "csv")}>
					<Download aria-hidden />
					Save as CSV
				</button>
			</div>
		</>
	);
}
