import { Plus, RefreshCw, Upload } from "lucide-react";
import { Link } from "wouter";
import { api, call, must } from "../api/client";
import { useMay } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { useAddress } from "../ui/address";
import { type Column, type Filter, List } from "../ui/list";
import { Card } from "../ui/page";
import { Badge, Empty, Loaded, Note } from "../ui/state";
import { Time, count, counted } from "../ui/time";
import { FleetSummary, type Site, SiteState, reasons } from "./attention";
import { FileField, contentOf } from "./files";
import { Fingerprint, people } from "./parts";
import { ProfileList, useProfiles } from "./profiles";
import { Review } from "./review";

const amount = (n: number) => (n > 0 ? <Badge tone="warn">{count.format(n)}</Badge> : <span className="quiet">none</span>);

const columns: Column<Site>[] = [
	{
		name: "Name",
		sort: "name",
		cell: (site) => (
			<span className="named">
				<span>
					<strong>{site.name}</strong>
					<span className="narrow">
						{count.format(site.pending_revocations)} pending, {counted(site.block_count, "block")}
					</span>
				</span>
			</span>
		),
	},
	{ name: "Profile", wide: true, cell: (site) => site.profile || <span className="quiet">none</span> },
	{ name: "Last contact", sort: "last_contact", wide: true, cell: (site) => <Time at={site.last_contact} /> },
	{ name: "Site's data as of", wide: true, cell: (site) => <Time at={site.feed_as_of} empty="none" /> },
	{ name: "Revocation deadline", sort: "deadline", wide: true, cell: (site) => <Time at={site.deadline} empty="none" /> },
	{ name: "Pending revocations", wide: true, cell: (site) => amount(site.pending_revocations) },
	{ name: "Blocks", wide: true, cell: (site) => amount(site.block_count) },
	{ name: "State", cell: (site) => <SiteState site={site} /> },
];

export const importReport: Action = {
	label: "Import a report",
	icon: Upload,
	question: "A report is a status file from a remote site. It says how recent the site's copy of people and applications is, and which people the site has blocked. The report also contains the site's audit log. Importing a report does not change any account.",
	fields: <FileField label="Report file" />,
	run: async (entered) => {
		const site = await must(call.POST("/api/v1/admin/site-reports", { body: { content: await contentOf(entered) } }));
		return (
			<Note tone="good">
				The report from <Link href={`/sites?open=${site.id}`}>{site.name}</Link> was imported. The site has blocked {people(site.block_count)}.{" "}
				{site.pending_revocations > 0 ? `The site has not yet reported receiving ${counted(site.pending_revocations, "revocation")} of access from this cluster. Make sure that the site gets a new update.` : "All access that was revoked in this cluster is revoked at the site too."}
			</Note>
		);
	},
};

const rotateKey: Action = {
	label: "Replace the key",
	icon: RefreshCw,
	question: "Replace the key that signs the updates (feeds) for your sites? Keystone signs the new key with the old key. Each site therefore trusts the new key automatically when it imports its next feed.",
	run: async () => {
		const { fingerprint } = await must(call.POST("/api/v1/admin/site-key/rotate"));
		return <Note tone="good">The key was replaced. The fingerprint of the new key is {fingerprint}.</Note>;
	},
};

const add = (
	<Link className="button primary" href="/sites?open=new">
		<Plus aria-hidden />
		Add a site
	</Link>
);

// Center lists the sites of a cluster that is no site itself.
export function Center({ requested }: { requested: boolean }) {
	const address = useAddress();
	const manages = useMay()("admin:cluster");
	const profiles = useProfiles() ?? [];
	const filters: Filter[] = [
		{ name: "attention", label: "Any state", options: [["any", "Needs attention"], ...Object.entries(reasons).map(([reason, { label }]): [string, string] => [reason, label])] },
		...(profiles.length > 0 ? [{ name: "profile", label: "Any profile", options: profiles.map(({ name }): [string, string] => [name, name]) }] : []),
	];
	const narrowed = { attention: (address.get("attention") || undefined) as "any" | undefined, profile: address.get("profile") || undefined };
	const query = api.useQuery(
		"get",
		"/api/v1/admin/sites",
		{ params: { query: { ...narrowed, search: address.get("search") || undefined, sort: (address.get("sort") || "name,asc") as "name,asc", page: Number(address.get("page")) || 1, per_page: 20 } } },
		{ placeholderData: (before) => before, refetchInterval: 15_000 },
	);
	return (
		<Loaded query={query} size="30rem">
			{({ fingerprint }) =>
				fingerprint ? (
					<>
						<List
							title="Sites"
							search="Name or address"
							summary={<FleetSummary />}
							filters={filters}
							query={query}
							rows={(page) => page.sites}
							id={(site) => site.id}
							columns={columns}
							action={manages && add}
							empty={<Empty title="There are no sites yet" />}
						/>
						<Review manages={manages} />
						<div className="columns">
							<ProfileList manages={manages} />
							{manages && (
								<Card title="Reports">
									<p>A site that is connected to this cluster sends its reports automatically. For other sites, import their report files here.</p>
									<Actions actions={[importReport]} />
								</Card>
							)}
							<Card title="Key that signs the data sent to sites">
								<Fingerprint of="center" text={fingerprint} />
								{manages && <Actions actions={[rotateKey]} />}
							</Card>
						</div>
					</>
				) : (
					<Introduction manages={manages} requested={requested} />
				)
			}
		</Loaded>
	);
}

function Introduction({ manages, requested }: { manages: boolean; requested: boolean }) {
	return (
		<>
			<header className="title">
				<h1>Sites</h1>
			</header>
			{requested && manages && (
				<Note>
					Somebody created a request to make this cluster a remote site. To finish, get the feed file from your main cluster's administrator, and <Link href="/sites?open=join">import the file here</Link>. If the request was a mistake, ignore this note. The request alone changes nothing.
				</Note>
			)}
			<div className="card">
				<Empty title="There are no sites yet">
					<p className="measure">
						A site is a separate cluster, for example on a ship or in a shop, where people can sign in even if it is offline for days. You choose which people and applications the site gets. Your main cluster sends them to the site in updates called feeds, over the network or as files.
					</p>
					{manages && (
						<div className="buttons">
							{add}
							<Link className="button" href="/sites?open=join">
								Make this cluster a remote site
							</Link>
						</div>
					)}
				</Empty>
			</div>
			<ProfileList manages={manages} />
		</>
	);
}
