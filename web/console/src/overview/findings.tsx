import { useQueryClient } from "@tanstack/react-query";
import { useEffect, useRef } from "react";
import { Link } from "wouter";
import { base } from "../api/base";
import { api, type Schemas } from "../api/client";
import { withLabels } from "../settings/table";
import { Badge, Loaded } from "../ui/state";
import { counted } from "../ui/time";
import { useCluster, verdict } from "./cluster";
import { Trial } from "./trial";

type Finding = Schemas["Finding"];

const setting = (name: string): [string, string] => ["Change the setting", `/settings?open=${name}`];
const cluster: [string, string] = ["See the nodes", "/cluster"];
const sites: [string, string] = ["See the sites", "/sites"];
const thisSite: [string, string] = ["See this site", "/sites"];

// places are where in the console a finding is dealt with. For the others there is a command, or the manual.
export const places: Record<string, [label: string, path: string]> = {
	addresses_unverified: ["See the people", "/users?state=unconfirmed"],
	admin_without_second_factor: ["Require a second factor for the administrators' role", "/roles?search=admin"],
	api_keys_suspended: ["Review the API keys", "/backups"],
	backup_failing: ["See the cause", "/backups"],
	backup_missing: ["Make a backup", "/backups"],
	backup_not_copied: ["Download a backup", "/backups"],
	backup_not_scheduled: ["Schedule backups", "/backups?tab=schedule"],
	backup_old: ["Make a backup", "/backups"],
	backup_outdated: ["Make a backup", "/backups"],
	blocks_to_review: thisSite,
	client_registration_open: setting("KEYSTONE_CLIENT_REGISTRATION"),
	clients_without_secret: thisSite,
	continuous_backup_behind: ["See the continuous backup", "/backups"],
	damaged_data: cluster,
	changes_lost: cluster,
	changes_undone: ["Review the changes", "/backups"],
	public_url_on_one_machine: cluster,
	device_passwords_suspended: ["Review the device passwords", "/backups"],
	disk_low: cluster,
	emails_unsent: ["See the people", "/users"],
	feed_ending: thisSite,
	feed_expired: thisSite,
	import_at_brake: ["See the imports", "/imports"],
	sync_died: ["See the imports", "/imports"],
	sync_withholds_access: ["See the imports", "/imports"],
	sync_table_empty: ["See the imports", "/imports"],
	sync_deletions_wait: ["See the imports", "/imports"],
	link_down: thisSite,
	lockout_off: setting("MAX_LOGIN_ATTEMPTS"),
	mixed_versions: cluster,
	no_application: ["Add an application", "/clients?new=1"],
	no_people: ["Import people", "/imports"],
	no_redundancy: cluster,
	node_down: cluster,
	node_trouble: cluster,
	registration_grants_admin: setting("KEYSTONE_REGISTRATION"),
	registration_open: setting("KEYSTONE_REGISTRATION"),
	retired_sites_know_passwords: sites,
	robot_keys_expiring: ["See the robots", "/users?state=robot"],
	saml_certificate_expiring: ["Create the next certificate", "/keys"],
	service_keys_expiring: ["See the applications", "/clients"],
	settings_ignored: cluster,
	site_logs_broken: sites,
	site_restored: thisSite,
	sites_ending: sites,
	sites_expired: sites,
	sites_paused: sites,
	state_differs: cluster,
	upgrade_held: cluster,
	verification_without_mail: ["Connect a mail server", "/settings?tab=mail"],
	webhook_failing: ["See the webhooks", "/webhooks"],
};

const signs = { critical: <Badge tone="bad">Critical</Badge>, warning: <Badge tone="warn">Warning</Badge>, next: <Badge tone="accent">Next step</Badge> };

// useFindings asks once a minute, and whenever the cluster's health changes, so that the two don't contradict each other. It refreshes
// the banner of serious findings too.
function useFindings() {
	const query = api.useQuery("get", "/api/v1/admin/doctor", {}, { refetchInterval: 60_000 });
	const { refetch } = query;
	const queries = useQueryClient();

	const { data: status } = useCluster();
	const health = status && verdict(status).text;
	const lastHealth = useRef(health);
	useEffect(() => {
		if (lastHealth.current && lastHealth.current !== health) {
			void refetch();
			void queries.invalidateQueries({ queryKey: ["attention"] });
		}
		lastHealth.current = health;
	}, [health, refetch, queries]);

	return query;
}

// Findings are what `keystone doctor` prints.
export function Findings() {
	const query = useFindings();
	return (
		<Loaded query={query} size="4rem">
			{({ findings, trial }) => (
				<>
					{trial && <Trial hasPeople={!findings.some(({ code }) => code === "no_people")} />}
					{findings.length > 0 && <NextSteps findings={findings} trial={trial} />}
				</>
			)}
		</Loaded>
	);
}

// A new cluster has several warnings, which must not push its first steps out of sight.
const rankOf = ({ severity, code }: Finding) => (severity === "critical" ? 0 : ["no_application", "no_people"].includes(code) ? 1 : 2);

// NextSteps shows three findings, or all critical ones, and folds the rest. A trial has first steps of its own.
function NextSteps({ findings, trial }: { findings: Finding[]; trial?: boolean }) {
	const first = findings.toSorted((a, b) => rankOf(a) - rankOf(b)).filter(({ severity }, i) => (i < 3 && !trial) || severity === "critical");
	const rest = findings.filter((finding) => !first.includes(finding));
	const warnings = rest.filter(({ severity }) => severity === "warning").length;
	const list = (some: Finding[]) => (
		<ul className="findings">
			{some.map((finding) => (
				<Item key={finding.code} finding={finding} />
			))}
		</ul>
	);
	return (
		<section className="card" aria-labelledby="findings">
			<header>
				<h2 id="findings">{trial && first.length === 0 ? "What a real cluster would need" : "What to do next"}</h2>
			</header>
			{list(first)}
			{rest.length > 0 && (
				<details>
					<summary>
						Show {first.length > 0 ? `${rest.length} more` : counted(rest.length, "step")} {warnings > 0 && !trial && <Badge tone="warn">{counted(warnings, "warning")}</Badge>}
					</summary>
					{list(rest)}
				</details>
			)}
		</section>
	);
}

function Item({ finding: { code, severity, summary, remedy, command, subjects, manual } }: { finding: Finding }) {
	const place = places[code];
	return (
		<li>
			<span>{signs[severity]}</span>
			<div>
				<strong>{summary}</strong> {subjects && <span className="quiet">{subjects.join(", ")}</span>}
				<p className="hint">
					{withLabels(remedy)} {!place && command && <code>{command}</code>}
				</p>
			</div>
			{place ? <Link href={place[1]}>{place[0]}</Link> : <a href={base + manual}>Read how</a>}
		</li>
	);
}
