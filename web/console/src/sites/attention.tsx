import { Link } from "wouter";
import { api, type Schemas } from "../api/client";
import { Badge, Note } from "../ui/state";
import { count, counted } from "../ui/time";

export type Site = Schemas["Site"];

export interface Concern {
	label: string;
	tone: "warn" | "bad";
	advice: string;
}

// reasons are the values of a site's attention. The center decides which apply, so that it can count and filter all sites.
export const reasons: Record<string, Concern> = {
	paused: { label: "Paused", tone: "bad", advice: "This cluster was restored from a backup, and has lost any revocations that were made after the backup. The cluster has therefore stopped sending updates (feeds) to the site. Repeat those revocations, and then choose “Resume”." },
	expired: { label: "Expired", tone: "bad", advice: "The site's copy of people and applications (the feed) has expired, so this cluster's people can't sign in there. Send the site a new feed. If you can't, an extension code lets the site use the old feed for longer, provided that the site's settings allow such codes." },
	unconfirmed: { label: "Data may have expired", tone: "bad", advice: "The last data that the site reported has expired. Newer data was created for the site, but the site has not reported importing it. To find out whether it did, ask the site's administrator for a report file, and import that file here." },
	audit_fork: { label: "Audit log conflict", tone: "bad", advice: "The site's audit log contradicts its earlier reports. Ask the site's administrator whether the site was restored from a backup." },
	ending: { label: "Needs fresh data", tone: "warn", advice: "The site's copy of people and applications (the feed) is more than halfway to its expiry date. Check the site's connection to this cluster, or import a new feed file at the site." },
	no_feed: { label: "No feed yet", tone: "warn", advice: "Download the file with people and applications for the site (its first feed), and send it to the site." },
	disabled_applications: { label: "Some applications disabled", tone: "warn", advice: "The site has no value for a variable in their URLs, such as {site.domain}, or its version of Keystone can't enforce their security settings. To see each application and the cause, run: keystone site show NAME" },
	missing_secrets: { label: "Secrets missing", tone: "warn", advice: "Some applications have no client secret at the site yet, so they don't work there. To create the secrets and save them in a folder of your choice, run this at the site: keystone site secrets FOLDER" },
	url_differs: { label: "URL differs", tone: "warn", advice: "The site reports a different URL than the one that is stored here. Ask the site's administrator which URL is right, and correct the other one." },
	audit_gap: { label: "Audit gap", tone: "warn", advice: "Some entries of the site's audit log are missing." },
	older_release: { label: "Older release", tone: "warn", advice: "Upgrade the site." },
};

const concernOf = (reason: string): Concern => reasons[reason] ?? { label: reason, tone: "warn", advice: "" };

// concernsOf lists what needs somebody at the center.
export const concernsOf = (site: Site) => site.attention.map(concernOf);

export function SiteState({ site }: { site: Site }) {
	const concerns = concernsOf(site);
	if (concerns.length === 0) {
		return site.state === "retired" ? <Badge>Retired</Badge> : "Active";
	}
	return (
		<span className="badges concerns">
			{concerns.map(({ label, tone }) => (
				<Badge key={label} tone={tone}>
					{label}
				</Badge>
			))}
		</span>
	);
}

// FleetSummary says which sites need attention, whichever page of the list is shown.
export function FleetSummary() {
	const { data } = api.useQuery("get", "/api/v1/admin/site-summary", {}, { refetchInterval: 15_000 });
	if (!data || data.sites === 0) {
		return null;
	}
	if (data.need_attention === 0) {
		return <Note tone="good">No site needs attention.</Note>;
	}
	return (
		<Note tone={data.reasons.some(({ reason }) => concernOf(reason).tone === "bad") ? "bad" : "warn"}>
			<p>
				<Link href="/sites?attention=any">
					{count.format(data.need_attention)} of {counted(data.sites, "site")} {data.need_attention === 1 ? "needs" : "need"} attention
				</Link>
			</p>
			<p className="buttons">
				{data.reasons.map(({ reason, sites }) => (
					<Link key={reason} className="button" href={`/sites?attention=${reason}`}>
						{concernOf(reason).label}: {count.format(sites)}
					</Link>
				))}
			</p>
		</Note>
	);
}
