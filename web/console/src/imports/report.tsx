import type { Schemas } from "../api/client";
import { Facts } from "../ui/sheet";
import { Badge, Badges } from "../ui/state";
import { count } from "../ui/time";

const kinds: Record<string, string> = { user: "People", group: "Groups", role: "Roles", client: "Clients" };

function summary({ created, updated, unchanged, refused, suspended = 0, restricted = 0 }: Schemas["ImportCounts"]): string {
	const parts = Object.entries({ new: created, updated, unchanged, refused, suspended, "of them with less access": restricted }).filter(([, n]) => n > 0);
	return parts.map(([what, n]) => `${count.format(n)} ${what}`).join(", ");
}

function someOf(total = 0, names: string[] = []): string | false {
	const shown = names.slice(0, 50);
	return total > 0 && `${count.format(total)}: ${shown.join(", ")}${total > shown.length ? " and more" : ""}`;
}

// Report says what a file holds, and what came of it or would.
export function Report({ report }: { report: Schemas["ImportFileReport"] }) {
	return (
		<>
			<Facts
				facts={[
					["File format", `${report.format}, ${report.encoding}`],
					...report.counts.map((counts): [string, string] => [kinds[counts.kind] ?? counts.kind, summary(counts)]),
					["Import", report.source],
					["People who are missing in the file", someOf(report.missing, report.missing_people)],
					["People who stay with another import", someOf(report.uncovered, report.uncovered_people)],
					["New organizations", Boolean(report.new_organizations?.length) && report.new_organizations?.join(", ")],
					["People who change their organization", Boolean(report.moved) && count.format(report.moved ?? 0)],
					["People without a password", report.without_password > 0 && `${count.format(report.without_password)}. Invite them, so that they can choose a password`],
					["Not imported", report.left_behind.length > 0 && report.left_behind.map(({ what, count: n }) => <div key={what}>{`${what}: ${count.format(n)}`}</div>)],
				]}
			/>
			{report.notes.length > 0 && (
				<section aria-labelledby="notes">
					<h3 id="notes">Rows to look at</h3>
					<ul className="lines long" tabIndex={0} aria-labelledby="notes">
						{report.notes.map((note, i) => (
							<li key={i}>
								<span>
									<strong>Line {note.line}</strong> {note.name}
									{note.field && `, ${note.field}`}: {note.reason}
								</span>
								<span>{note.outcome === "refused" ? <Badge tone="bad">Refused</Badge> : <Badge>Accepted</Badge>}</span>
							</li>
						))}
						{report.notes_left_out > 0 && <li>and {count.format(report.notes_left_out)} more</li>}
					</ul>
				</section>
			)}
			{report.dry_run && report.people.length > 0 && <People people={report.people} />}
		</>
	);
}

function People({ people }: { people: Schemas["ImportPerson"][] }) {
	return (
		<section aria-labelledby="people">
			<h3 id="people">The first people in the file, as Keystone read them</h3>
			<div className="card long" tabIndex={0} role="group" aria-labelledby="people">
				<table>
					<thead>
						<tr>
							<th scope="col">Username</th>
							<th scope="col">Name</th>
							{["Email", "Groups", "Roles", "Password"].map((name) => (
								<th key={name} scope="col" className="wide">
									{name}
								</th>
							))}
						</tr>
					</thead>
					<tbody>
						{people.map((person, i) => (
							<tr key={i}>
								<td>
									{person.username} {!person.is_active && <Badge tone="bad">Disabled</Badge>}
								</td>
								<td>{person.name}</td>
								<td className="wide">{person.email}</td>
								<td className="wide">
									<Badges names={person.groups} />
								</td>
								<td className="wide">
									<Badges names={person.roles} />
								</td>
								<td className="wide">{person.has_password ? "Yes" : "No"}</td>
							</tr>
						))}
					</tbody>
				</table>
			</div>
		</section>
	);
}
