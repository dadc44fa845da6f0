import { api } from "../api/client";
import { Note } from "../ui/state";
import type { Client } from "./client";
import { isAPI } from "./kinds";

// DeviceFindings shows what `keystone doctor` knows about an application's devices. Their dropped packets are not in the audit log.
export function DeviceFindings({ client }: { client: Client }) {
	const query = api.useQuery("get", "/api/v1/admin/clients/{id}/findings", { params: { path: { id: client.client_id } } }, { enabled: Boolean(client.protocol) && !isAPI(client), refetchInterval: 10_000 });
	return query.data?.findings.map(({ code, summary, subjects, remedy, command }) => (
		<Note key={code} tone="warn">
			<p>
				<strong>{summary}</strong> {subjects?.join(", ")}
			</p>
			<p>{remedy}</p>
			{command && <code>{command.replace("CLIENT_ID", client.client_id)}</code>}
		</Note>
	));
}
