import { api, type Schemas } from "../api/client";
import { useMay } from "../api/may";
import { Badge, Note } from "../ui/state";

// This file is part of the first visit. The rest of the folder is loaded with its screen.

export type Status = Schemas["SiteStatus"];

interface Row {
	fed?: boolean;
}

export const hasJoined = ({ state }: Status) => state !== "none" && state !== "requested";

// useSite returns the status if this cluster is a site and the person may know. It asks once, because a cluster joins once.
export function useSite(): Status | undefined {
	const status = api.useQuery("get", "/api/v1/admin/center", {}, { enabled: useMay()("read:cluster"), staleTime: "static" }).data;
	return status && hasJoined(status) ? status : undefined;
}

// onlyLocal leaves out what the center decides.
export const onlyLocal = <T extends Row>(rows: T[]) => rows.filter((row) => !row.fed);

// Origin says at a site whether something is fed or local.
export function Origin({ of }: { of: Row }) {
	const site = useSite();
	return of.fed ? <Badge tone="accent">From main cluster</Badge> : site && <Badge>Local</Badge>;
}

// MarkedName is the name of a row in a list, with its origin.
export function MarkedName({ name, of }: { name: string; of: Row }) {
	return (
		<span className="marked">
			<strong>{name}</strong> <Origin of={of} />
		</span>
	);
}

// FedNote says where to change something that is fed. The path leads to it in the center's console.
export function FedNote({ what, path, children }: { what: string; path: string; children?: string }) {
	const site = useSite();
	return (
		<Note>
			This {what} comes from the center (your main cluster):{" "}
			{site?.center_url ? (
				<a href={`${site.center_url}/console${path}`} target="_blank" rel="noreferrer">
					change it there
				</a>
			) : (
				"change it there"
			)}
			. {children}
		</Note>
	);
}
