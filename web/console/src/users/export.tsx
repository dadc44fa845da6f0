import { useMutation } from "@tanstack/react-query";
import { Download } from "lucide-react";
import { patiently, type Schemas } from "../api/client";
import { csvOf } from "../ui/csv";
import { download } from "../ui/file";
import { runJob } from "../ui/progress";
import { Trouble } from "../ui/state";

type User = Schemas["User"];
type ReadPage = (paging: { page: undefined; per_page: number; cursor?: string }) => Promise<Schemas["Users"]>;

// These are the columns of `keystone user list --csv`.
const columns: Record<string, (user: User) => string | null | undefined> = {
	username: (user) => user.username,
	email: (user) => user.email,
	first_name: (user) => user.first_name,
	last_name: (user) => user.last_name,
	display_name: (user) => user.display_name,
	active: (user) => String(user.is_active && !user.no_access),
	groups: (user) => user.groups.join("|"),
	roles: (user) => user.roles.join("|"),
	last_login: (user) => user.last_login,
	id: (user) => user.id,
};

async function exportPeople(read: ReadPage, total: number): Promise<void> {
	const rows = [Object.keys(columns)];
	let cursor: string | undefined;
	const { stopped } = await runJob("Exported", total, async (job) => {
		const { users, next_cursor } = await patiently(() => read({ page: undefined, per_page: 100, cursor }));
		rows.push(...users.map((user) => Object.values(columns).map((value) => value(user) ?? "")));
		job.done += users.length;
		cursor = next_cursor ?? undefined;
		return { finished: !cursor };
	});
	if (!stopped) {
		download(csvOf(rows), "people", "csv");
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
