import { useInfiniteQuery } from "@tanstack/react-query";
import { Download } from "lucide-react";
import { useState } from "react";
import { Link } from "wouter";
import { call, must } from "../api/client";
import { groupSource, roleSource } from "../api/sources";
import { Actions } from "../ui/actions";
import { useAddress } from "../ui/address";
import { type Editable, EditCard } from "../ui/edit";
import { download } from "../ui/file";
import { Check, type Entered, FieldGroup, invalid, Lines } from "../ui/form";
import { Card } from "../ui/page";
import { Picker } from "../ui/picker";
import { Loaded } from "../ui/state";
import type { Client } from "./client";
import { wayOf } from "./explain";
import { isAPI } from "./kinds";

export const allowedOf = (client: Partial<Client>) => [...(client.allowed_groups ?? []), ...(client.allowed_roles ?? []).map((role) => `role ${role}`)];

// readAccess returns what AccessFields say. To the API empty lists mean everybody, which nobody wants who chose to limit access.
export function readAccess(entered: Entered) {
	const limited = entered.text("admits") === "some";
	const rules = { allowed_groups: limited ? entered.all("allowed_groups") : [], allowed_roles: limited ? entered.all("allowed_roles") : [] };
	if (limited && rules.allowed_groups.length + rules.allowed_roles.length === 0) {
		throw invalid("admits", "choose at least one group or role, or let everybody in");
	}
	return { ...rules, second_factor: entered.checked("second_factor") };
}

// AccessFields ask who can use an application. For a new one, there is no answer until somebody gives it.
export function AccessFields({ client, beforeConflict = {}, forAPI }: { client?: Client; beforeConflict?: Partial<Client>; forAPI?: boolean }) {
	// Two people who each remove one of the last two groups have not chosen to let everybody in.
	const [admits, setAdmits] = useState(client && (allowedOf(client).length + allowedOf(beforeConflict).length > 0 ? "some" : "all"));
	const option = (value: string) => ({ type: "radio", name: "admits", value, required: true, checked: admits === value, onChange: () => setAdmits(value) });
	return (
		<>
			<FieldGroup legend="Who can use this application" name="admits">
				<Check label="Everybody with an account" hint="Outsiders, such as invited visitors, must be admitted separately." {...option("all")} />
				<Check label="Only some groups or roles" hint={`A person needs at least one of these groups or roles. ${forAPI ? "A service needs only the audience" : "Everybody else is refused"}.`} {...option("some")} />
			</FieldGroup>
			<div className="fields" hidden={admits !== "some"}>
				<Picker legend="Allowed groups" name="allowed_groups" source={groupSource} chosen={client?.allowed_groups ?? []} />
				<Picker legend="Allowed roles" name="allowed_roles" source={roleSource} chosen={client?.allowed_roles ?? []} />
			</div>
			<Check label="People need a second factor for this application" name="second_factor" defaultChecked={client?.second_factor ?? false} />
		</>
	);
}

export function AccessRules({ client }: { client: Editable<Client> }) {
	return (
		<EditCard title="Access" of={client} read={(entered) => ({ ...readAccess(entered), admit: entered.lines("admit") })}>
			{(client, beforeConflict) => (
				<>
					<AccessFields client={client} beforeConflict={beforeConflict} forAPI={isAPI(client)} />
					<Lines label="Also admit" name="admit" values={client.admit ?? []} hint="One group or role per line. Its people can use the application even if they are outsiders. This list keeps nobody else out." />
				</>
			)}
		</EditCard>
	);
}

// Report lists who can use an application.
export function Report({ id }: { id: string }) {
	const address = useAddress();
	const query = useInfiniteQuery({
		queryKey: ["access report", id],
		queryFn: ({ pageParam: cursor }) => must(call.GET("/api/v1/admin/clients/{id}/access", { params: { path: { id }, query: { cursor, per_page: 20 } } })),
		initialPageParam: undefined as string | undefined,
		getNextPageParam: (page) => page.next_cursor,
		select: ({ pages }) => ({ users: pages.flatMap((page) => page.users), atSites: pages.flatMap((page) => page.site_users ?? []), callers: pages.flatMap((page) => page.clients ?? []) }),
	});
	const save = async () => {
		download(await must(call.GET("/api/v1/admin/clients/{id}/access/export", { params: { path: { id } }, parseAs: "blob" })), "keystone-access", "csv");
		return null;
	};
	return (
		<Card title="People with access">
			<Loaded query={query} size="6rem">
				{({ users, atSites }) =>
					users.length + atSites.length > 0 ? (
						<ul className="lines roomy">
							{users.map((user) => (
								<li key={user.id}>
									<Link href={address.link({ tab: "activity", explain: user.username })}>{user.full_name || user.username}</Link>
									<span className="quiet">{user.is_robot && "Robot · "}{user.paths.map(wayOf).join("; ")}</span>
								</li>
							))}
							{atSites.map((user) => (
								<li key={user.site + user.id}>
									<Link href={`/sites?open=${user.site}&tab=accounts`}>{user.username}</Link>
									<span className="quiet">{`${user.local ? "Local account" : "Added"} at ${user.site}`}</span>
								</li>
							))}
						</ul>
					) : (
						<p className="quiet">{query.hasNextPage ? "Nobody among the people checked so far." : "Nobody."}</p>
					)
				}
			</Loaded>
			{!!query.data?.callers.length && <p>Clients that can call this API: {query.data.callers.map((caller) => caller.client_id).join(", ")}.</p>}
			{query.hasNextPage && (
				<button type="button" disabled={query.isFetchingNextPage} onClick={() => query.fetchNextPage()}>
					Show more
				</button>
			)}
			<Actions actions={[{ label: "Download as CSV", icon: Download, run: save }]} />
		</Card>
	);
}
