import { type UseInfiniteQueryResult, useInfiniteQuery } from "@tanstack/react-query";
import { Download } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { call, must, type Schemas } from "../api/client";
import { clientSource, groupSource, organizationSource, roleSource, useHasOrganizations, useScopeSource } from "../api/sources";
import { partyName } from "../apikeys/made";
import { Actions } from "../ui/actions";
import { useAddress } from "../ui/address";
import { download } from "../ui/file";
import { Suggest } from "../ui/picker";
import { Empty, Loaded } from "../ui/state";
import { exactly, Time } from "../ui/time";

type Column<T> = [name: string, cell: (row: T) => ReactNode, wide?: boolean];

const byCursor = { initialPageParam: undefined as string | undefined, getNextPageParam: (page: { next_cursor: string | null }) => page.next_cursor };

// Rows is a table that grows by pages. The API doesn't count the rows of a report.
function Rows<T>({ title, query, columns }: { title: string; query: UseInfiniteQueryResult<(T & { rowID: string })[], unknown>; columns: Column<T>[] }) {
	return (
		<Loaded query={query} size="20rem">
			{(rows) => (
				<div className="card">
					{rows.length > 0 ? (
						<table aria-label={title}>
							<thead>
								<tr>
									{columns.map(([name, , wide]) => (
										<th key={name} scope="col" className={wide ? "wide" : undefined}>
											{name}
										</th>
									))}
								</tr>
							</thead>
							<tbody>
								{rows.map((row) => (
									<tr key={row.rowID}>
										{columns.map(([name, cell, wide]) => (
											<td key={name} className={wide ? "wide" : undefined}>
												{cell(row)}
											</td>
										))}
									</tr>
								))}
							</tbody>
						</table>
					) : (
						<Empty title={query.hasNextPage ? "No results so far" : "No results"} />
					)}
					{query.hasNextPage && (
						<button type="button" disabled={query.isFetchingNextPage} onClick={() => query.fetchNextPage()}>
							Show more
						</button>
					)}
				</div>
			)}
		</Loaded>
	);
}

const kinds: Record<string, string> = { user: "Person", robot: "Robot", robot_key: "Robot's API key", service: "Service", user_key: "Person's API key", service_key: "Service's API key" };

// On a phone, the columns for the dates are hidden, so the dates stand below the name.
function HolderName({ holder }: { holder: Schemas["Holder"] }) {
	const name = <bdi>{holder.full_name ? `${holder.full_name} (${holder.name})` : holder.name || "A service"}</bdi>;
	return (
		<>
			{holder.id ? <Link href={`${holder.kind.startsWith("service") ? "/clients" : "/users"}?open=${encodeURIComponent(holder.id)}`}>{name}</Link> : name}
			{holder.until && <span className="narrow whole">Until {exactly(holder.until)}</span>}
			<span className="narrow whole">
				{holder.last_used && "Last used "}
				<Time at={holder.last_used} empty="No use recorded" />
			</span>
		</>
	);
}

const holderColumns: Column<Schemas["Holder"]>[] = [
	["Name", (holder) => <HolderName holder={holder} />],
	["Kind", (holder) => <bdi>{[kinds[holder.kind] ?? holder.kind, holder.key_name].filter(Boolean).join(": ")}</bdi>],
	["Through", (holder) => <bdi>{holder.through}</bdi>],
	["Until", (holder) => holder.until && exactly(holder.until), true],
	["Last used", (holder) => <Time at={holder.last_used} empty="no use recorded" />, true],
];

const byName = (a: Schemas["Holder"], b: Schemas["Holder"]) => (a.full_name ?? a.name).localeCompare(b.full_name ?? b.name);

// AccessReport lists who has a scope, a role or a group.
export function AccessReport() {
	const address = useAddress();
	const scopes = useScopeSource();
	const wanted = { scope: address.get("scope") || undefined, role: address.get("role") || undefined, group: address.get("group") || undefined };
	const isChosen = Object.values(wanted).some(Boolean);
	const choose = (name: string) => (value: string) => address.set(value ? { scope: "", role: "", group: "", [name]: value } : { [name]: "" });
	const query = useInfiniteQuery({
		...byCursor,
		queryKey: ["holders", wanted],
		queryFn: ({ pageParam: cursor }) => must(call.GET("/api/v1/admin/access/report", { params: { query: { ...wanted, cursor, per_page: 100 } } })),
		select: ({ pages }) => pages.flatMap((page) => page.holders).map((holder, i) => ({ ...holder, rowID: String(i) })).toSorted(byName),
		enabled: isChosen,
	});
	const save = async () => {
		download(await must(call.GET("/api/v1/admin/access/report/export", { params: { query: wanted }, parseAs: "blob" })), "keystone-access", "csv");
		return null;
	};

	return (
		<>
			<header className="title">
				<h1>Access report</h1>
				<Actions actions={[query.isSuccess && { label: "Download as CSV", icon: Download, run: save }]} />
			</header>
			<div className="filters" role="search">
				<Suggest label="Scope" source={scopes} value={address.get("scope")} change={choose("scope")} />
				<Suggest label="Role" source={roleSource} value={address.get("role")} change={choose("role")} />
				<Suggest label="Group" source={groupSource} value={address.get("group")} change={choose("group")} />
			</div>
			{isChosen ? <Rows title="Access report" query={query} columns={holderColumns} /> : <p className="quiet">Choose a scope, a role or a group, to see the people, services and API keys that have it.</p>}
		</>
	);
}

// KeyOwner leads to the owner's keys, where a key can be revoked. The ID is absent for somebody who may not see the owner.
function KeyOwner({ owner }: { owner: Schemas["CredentialParty"] }) {
	const name = <bdi>{partyName(owner)}</bdi>;
	if (!owner.id) {
		return name;
	}

	const id = encodeURIComponent(owner.id);
	return <Link href={owner.kind === "client" ? `/clients?open=${id}&tab=api-keys` : `/users?open=${id}&tab=credentials`}>{name}</Link>;
}

const keyColumns: Column<Schemas["APIKey"]>[] = [
	["Owner", (key) => key.owner && <KeyOwner owner={key.owner} />],
	["Name", (key) => <bdi>{[key.name, key.suspended && "(suspended)", key.paused && "(paused)"].filter(Boolean).join(" ")}</bdi>],
	["Scopes", (key) => key.scopes.join(" "), true],
	["Application", (key) => key.application, true],
	["Expires", (key) => exactly(key.expires_at), true],
	["Last used", (key) => <Time at={key.last_used_at} empty="never used" />],
];

// AllAPIKeys lists the keys of all people and services.
export function AllAPIKeys() {
	const address = useAddress();
	const scopes = useScopeSource();
	const hasOrganizations = useHasOrganizations();
	const text = (name: string) => address.get(name) || undefined;
	const filter = (name: string) => ({ value: address.get(name), change: (value: string) => address.set({ [name]: value }) });
	const wanted = { scope: text("scope"), application: text("application"), organization: text("organization"), unused_days: Number(text("unused_days")) || undefined };
	const query = useInfiniteQuery({
		...byCursor,
		queryKey: ["all API keys", wanted],
		queryFn: ({ pageParam: cursor }) => must(call.GET("/api/v1/admin/api-keys", { params: { query: { ...wanted, cursor, per_page: 100 } } })),
		select: ({ pages }) => pages.flatMap((page) => page.api_keys).map((key) => ({ ...key, rowID: key.id })),
	});

	return (
		<>
			<header className="title">
				<h1>API keys</h1>
			</header>
			<div className="filters" role="search">
				<Suggest label="Scope" source={scopes} {...filter("scope")} />
				<Suggest label="Application" source={clientSource} {...filter("application")} />
				{hasOrganizations && <Suggest label="Organization" source={organizationSource} {...filter("organization")} />}
				<select aria-label="Last use" value={address.get("unused_days")} onChange={(event) => address.set({ unused_days: event.target.value })}>
					<option value="">Last use</option>
					<option value="30">Unused for 30 days</option>
					<option value="90">Unused for 90 days</option>
				</select>
			</div>
			<Rows title="API keys" query={query} columns={keyColumns} />
		</>
	);
}
