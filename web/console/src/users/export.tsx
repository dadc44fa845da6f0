import { useMutation } from "@tanstack/react-query";
import { Download } from "lucide-react";
import { patiently, type Schemas } from "../api/client";
import { csvOf } from "../ui/csv";
import { download } from "../ui/file";
import { runJob } from "../ui/progress";
import { Trouble } from "../ui/state";

type User = Schemas["User"];
type ReadPage = (paging: { page: undefined; per_page: number; cursor?: string }) => Promise<Schemas["Users"]>;

// listCell writes a JSON list if a name has a character at which an import would split it.
const listCell = (names: string[]) => (/[,;|]/.test(names.join("")) ? JSON.stringify(names) : names.join("|"));

// importableGroups marks the operator's groups of an organization's person. An import would take them for its own.
const importableGroups = ({ groups, organization }: User) => groups.map((name) => (organization && !/^org\//i.test(name) ? `group/${name}` : name));

// These are the columns of `keystone user list --csv`. The optional columns follow.
const columns: Record<string, (user: User) => string | null | undefined> = {
	username: (user) => user.username,
	email: (user) => user.email,
	first_name: (user) => user.first_name,
	last_name: (user) => user.last_name,
	display_name: (user) => user.display_name,
	active: (user) => String(user.is_active && !user.no_access),
	groups: (user) => listCell(importableGroups(user)),
	roles: (user) => listCell(user.roles),
	last_login: (user) => user.last_login,
	id: (user) => user.id,
	external_id: (user) => user.external_id,
	last_used: (user) => user.last_used,
};

// optionalCells returns a user's cells in the columns that are written only if somebody has a value.
function optionalCells(user: User): Map<string, string> {
	const cells = new Map<string, string>(Object.entries(user.attributes ?? {}).map(([name, value]) => [`attributes.${name}`, value ?? ""]));
	if (user.is_outsider) {
		cells.set("is_outsider", "true");
	}
	if (user.is_robot) {
		cells.set("is_robot", "true");
	}
	if (user.organization) {
		cells.set("organization", user.organization);
	}
	return cells;
}

function rowsOf(users: User[]): string[][] {
	const optional = [...new Set(users.flatMap((user) => [...optionalCells(user).keys()]))].sort();
	const cellsOf = (user: User) => {
		const values = optionalCells(user);
		return [...Object.values(columns).map((value) => value(user) ?? ""), ...optional.map((name) => values.get(name) ?? "")];
	};
	return [[...Object.keys(columns), ...optional], ...users.map(cellsOf)];
}

async function exportPeople(read: ReadPage, total: number): Promise<void> {
	const everybody: User[] = [];
	let cursor: string | undefined;
	const { stopped } = await runJob("Exported", total, async (job) => {
		const { users, next_cursor } = await patiently(() => read({ page: undefined, per_page: 100, cursor }));
		everybody.push(...users);
		job.done += users.length;
		cursor = next_cursor ?? undefined;
		return { finished: !cursor };
	});
	if (!stopped) {
		download(csvOf(rowsOf(everybody)), "people", "csv");
	}
}

// ExportPeople saves everybody who matches the list's search and filters.
export function ExportPeople({ read, total }: { read: ReadPage; total: number }) {
	const exporting = useMutation({ mutationFn: () => exportPeople(read, total) });
	return (
		<>
			{exporting.isError && <Trouble error={exporting.error} />}
			<button type="button" disabled={exporting.isPending || total === 0} onClick={() => exporting.mutate()}>
				<Download aria-hidden />
				Export as CSV
			</button>
		</>
	);
}
