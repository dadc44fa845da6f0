import type { Schemas } from "../api/client";
import { Badge } from "../ui/state";
import { counted } from "../ui/time";

export type Site = Schemas["Site"];

export interface Concern {
	label: string;
	tone: "warn" | "bad";
	advice: string;
}

// concernsOf lists what needs somebody at the center.
export function concernsOf(site: Site): Concern[] {
	if (site.state === "retired") {
		return [];
	}
	const all: (Concern | false)[] = [
		site.state === "paused" && { label: "Paused", tone: "bad", advice: "This cluster was restored, so the site gets no feeds. Repeat what was revoked since the backup, then resume the site." },
		feedConcern(site),
		site.audit_gaps > 0 && { label: "Audit gap", tone: "warn", advice: `Entries of its audit log are missing in ${counted(site.audit_gaps, "place")}.` },
		site.audit_forks > 0 && { label: "Audit fork", tone: "bad", advice: `Its audit log contradicts earlier reports in ${counted(site.audit_forks, "place")}. Ask whether the site was restored.` },
	];
	return all.filter((concern) => !!concern);
}

// feedConcern goes by the feed that the site has confirmed. A site need not report, and then the newest one that was handed out counts.
function feedConcern({ deadline, feed_as_of: asOf, feed_valid_until: validUntil, max_age: maxAge }: Site): Concern | false {
	if (!deadline) {
		return { label: "No feed yet", tone: "warn", advice: "Download the first feed, and take it to the site." };
	}
	const now = Date.now();
	const end = Date.parse(validUntil ?? deadline);
	const start = asOf ? Date.parse(asOf) : end - maxAge * 1000;
	if (Date.parse(deadline) <= now) {
		return { label: "Expired", tone: "bad", advice: "Fed people and applications are refused at the site until it gets a new feed." };
	}
	if (end <= now) {
		return { label: "May have expired", tone: "bad", advice: "The feed that the site has confirmed is over, and no report says that a later one has arrived." };
	}
	return now >= (start + end) / 2 && { label: "Past half time", tone: "warn", advice: "More than half of its feed's time is over. Check its link, or take a new feed there." };
}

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
