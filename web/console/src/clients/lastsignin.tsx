import { api } from "../api/client";
import { useMay } from "../api/may";
import { Sentence } from "../audit/latest";
import { awaitsSecondFactor } from "../audit/words";
import { Note, Skeleton } from "../ui/state";
import { Time } from "../ui/time";
import type { Client } from "./client";
import { isForPeople } from "./kinds";

// LastSignIn shows whether the latest attempt to use an application worked. While waiting, it keeps asking.
export function LastSignIn({ client, waiting = false }: { client: Client; waiting?: boolean }) {
	const id = client.client_id;
	const seesAudit = useMay()("read:audit");
	const showsSignIns = isForPeople(client) && seesAudit;
	const refetchInterval = waiting && 5000;
	// An earlier application may have had the same ID.
	const audit = api.useQuery("get", "/api/v1/admin/audit", { params: { query: { client_id: id, view: "sign_ins", from: client.created_at, per_page: 1 } } }, { enabled: seesAudit, refetchInterval });
	// The requests of a service are not in the audit log, unless they are refused.
	const polled = api.useQuery("get", "/api/v1/admin/clients/{id}", { params: { path: { id } } }, { enabled: waiting && !showsSignIns, refetchInterval });
	const used = waiting ? polled.data?.last_used : client.last_used;
	const event = audit.data?.events[0];
	if (audit.isLoading) {
		return <Skeleton size="2.625rem" />;
	}
	if (event && (showsSignIns || !used || Date.parse(event.time) > Date.parse(used))) {
		return (
			<Note tone={event.result === "success" ? "good" : awaitsSecondFactor(event) ? "plain" : "warn"}>
				<Sentence event={event} /> (<Time at={event.time} />)
			</Note>
		);
	}
	if (used) {
		return (
			<Note tone="good">
				{client.name} last connected to Keystone <Time at={used} />.
			</Note>
		);
	}
	if (!waiting) {
		return <Note>{showsSignIns ? "No recent sign-in was found." : "No request has been recorded yet. It can take a minute to appear here."}</Note>;
	}
	return <Note>{showsSignIns ? "Waiting for the first sign-in. Try it now, and the result appears here." : "Waiting for the first request. It can take a minute to appear here."}</Note>;
}
