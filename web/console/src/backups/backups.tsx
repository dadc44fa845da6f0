import { Download } from "lucide-react";
import { base } from "../api/base";
import { api, call, must, refusal } from "../api/client";
import { useMay } from "../api/may";
import { SuspendedKeys } from "../apikeys/suspended";
import { Sentence } from "../audit/latest";
import { BackupSchedule } from "../settings/infrastructure";
import { Actions } from "../ui/actions";
import { Secret } from "../ui/copy";
import { download } from "../ui/file";
import { Folds } from "../ui/fold";
import { Empty, Loaded, Note } from "../ui/state";
import { Time, duration } from "../ui/time";
import { ContinuousBackup } from "./continuous";
import { UndoneChanges } from "./undone";

const letters = "abcdefghijkmnpqrstuvwxyz23456789"; // 32, none of which looks like another

// passphrase makes one of 125 bits.
function passphrase(): string {
	const all = Array.from(crypto.getRandomValues(new Uint8Array(25)), (byte) => letters[byte % letters.length]).join("");
	return all.match(/.{5}/g)!.join("-");
}

async function take() {
	const secret = passphrase();
	try {
		download(await must(call.POST("/api/v1/admin/backup", { body: { passphrase: secret }, parseAs: "blob" })), "keystone", "ksb");
	} catch (error) {
		if (refusal(error)?.error !== "insufficient_user_authentication") {
			throw error;
		}
		return (
			<Note tone="warn">
				<p>To make a backup, you must have signed in within the last ten minutes.</p>
				<a className="button" href={`${base}/login?again=1&next=%2Fconsole%2Fbackups`}>
					Sign in again
				</a>
			</Note>
		);
	}
	return (
		<Note tone="good">
			<p>Your browser is downloading the backup. Save the passphrase below, because it is shown only now. To restore the backup, you need this passphrase and the recovery kit. Store both separately from the backup file.</p>
			<Secret text={secret} label="Passphrase" />
		</Note>
	);
}

export function Backups() {
	const may = useMay();
	return (
		<>
			<header className="title">
				<h1>Backups</h1>
			</header>
			{may("admin:backup") && <Failures />}
			{may("admin:backup") && (
				<section className="card" aria-labelledby="make">
					<header>
						<h2 id="make">Make a backup</h2>
					</header>
					<div className="body stack">
						<p>Download an encrypted copy of everything: users, clients, roles, sessions, keys and the audit log. The cluster keeps running.</p>
						<Actions actions={[{ label: "Download a backup", icon: Download, run: take }]} />
					</div>
				</section>
			)}
			{may("read:audit") && <UndoneChanges />}
			{may("admin:backup") && <ContinuousBackup />}
			{may("admin:backup") && <RecoveryKit />}
			{may("admin:cluster") && <Schedule />}
			{may("admin:cluster") && <SuspendedKeys />}
			{may("read:audit") && <Made />}
		</>
	);
}

// Failures leaves an error of its request to the card of the recovery kit, which makes the same request.
function Failures() {
	const failures = api.useQuery("get", "/api/v1/admin/backup/status", {}).data?.failures;
	return failures?.map((failure) => (
		<Note key={failure} tone="bad">
			Automatic backups are failing on the node {failure}
		</Note>
	));
}

function RecoveryKit() {
	return (
		<Loaded query={api.useQuery("get", "/api/v1/admin/backup/status", {})} size="8rem">
			{({ kit_created_at: created, kit_outdated: outdated, copied_at: copied, daily_folder: daily }) => (
				<section className="card" aria-labelledby="kit">
					<header>
						<h2 id="kit">Recovery kit</h2>
					</header>
					<div className="body stack">
						<p>
							To restore the cluster on new machines, you need a backup and the recovery kit. To create a kit, run <code>keystone recovery-kit create FILE</code> on a node.
						</p>
						{created ? (
							<p>
								Kit created: <Time at={created} />
							</p>
						) : (
							<p>No kit is known to have left the machines. A kit on a node's own disk doesn't count, because it would be lost with that node.</p>
						)}
						{outdated && <Note tone="warn">Create a new kit, because {outdated}.</Note>}
						<p>Current backup copied off the machines: {copied ? <Time at={copied} /> : "never"}</p>
						{daily && <p>This node keeps daily backups in {daily}.</p>}
					</div>
				</section>
			)}
		</Loaded>
	);
}

function Schedule() {
	return (
		<Loaded query={api.useQuery("get", "/api/v1/admin/infrastructure", {})} size="3rem">
			{({ backups, node_has_backups: byNode }) => {
				const stored = backups ? `Every ${duration((backups.every_minutes ?? 1440) * 60)} into ${backups.folder}, keeping ${backups.keep}` : "";
				return <Folds sections={[{ id: "schedule", title: "Backup schedule", changed: byNode ? "Set in the node's configuration" : stored, usual: "Not set up", content: <BackupSchedule /> }]} />;
			}}
		</Loaded>
	);
}

// keptCopies leaves out exports and comparisons, whose requests are recorded under two names.
function keptCopies<E extends { type: string; request_id?: string | null }>(events: readonly E[]): E[] {
	const temporary = new Set(events.filter((event) => event.type === "cluster.state_read").map((event) => event.request_id));
	return events.filter((event) => !temporary.has(event.request_id)).slice(0, 20);
}

// Made lists who took backups, and those that the cluster makes by itself.
function Made() {
	const query = api.useQuery("get", "/api/v1/admin/audit", { params: { query: { type: "cluster.backup_made,cluster.backup_read,cluster.backup_copied,cluster.state_read", per_page: 100 } } });
	return (
		<Loaded query={query} size="12rem">
			{({ events }) => (
				<section className="card" aria-labelledby="made">
					<header>
						<h2 id="made">Last backups</h2>
					</header>
					{keptCopies(events).length > 0 ? (
						<ul className="items">
							{keptCopies(events).map((event) => (
								<li key={event.sequence}>
									<span>
										<Sentence event={event} /> {event.type === "cluster.backup_made" && <span className="quiet">{event.target}</span>}
									</span>
									<Time at={event.time} />
								</li>
							))}
						</ul>
					) : (
						<Empty title="The audit log shows no recent backup" />
					)}
				</section>
			)}
		</Loaded>
	);
}
