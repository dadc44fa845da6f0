import { useInfiniteQuery } from "@tanstack/react-query";
import { Download, Link2, Link2Off, Upload, UserCheck } from "lucide-react";
import { Link } from "wouter";
import { call, must, type Schemas } from "../api/client";
import { useMay } from "../api/may";
import { forget } from "../api/session";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Field, Select } from "../ui/form";
import { Card } from "../ui/page";
import { Facts } from "../ui/sheet";
import { Loaded, Note, Receipt, type Tone } from "../ui/state";
import { count, counted, exactly } from "../ui/time";
import { liftBlock } from "../users/block";
import { Extensions, blockByName } from "./extension";
import { FileField, contentOf, saveSiteFile } from "./files";
import type { Status } from "./origin";
import { BlockList, ShowMore, byCursor, dated, people } from "./parts";

const verdicts: Record<string, [tone: Tone, title: string, meaning: string]> = {
	applying: ["plain", "This site is importing its first feed.", "A feed is a copy of people and applications from your main cluster. These people can sign in here when the import has finished."],
	valid: ["good", "The feed is valid.", "This site gets its people and applications from your main cluster, in a copy called the feed. People from the main cluster can sign in here until the feed expires."],
	ending: ["warn", "This site needs an update from your main cluster.", "This site gets its people and applications from your main cluster, in a copy called the feed. The current feed is more than halfway to its expiry date. Import a new feed before that date, or people from the main cluster won't be able to sign in here."],
	expired: ["bad", "The feed has expired.", "The feed is this site's copy of people and applications from your main cluster. These people can't sign in here until you import a new feed, or extend this site's offline use below. Local accounts keep working."],
	clock_behind: ["bad", "This site's clock is behind.", "People from your main cluster can't sign in here until you correct the clock. According to this clock, the last update from the main cluster was created in the future."],
	retired: ["bad", "The main cluster has retired this site.", "The people and applications that came from the main cluster have been deleted here. Accounts that were created at this site keep working."],
};

// ThisSite is how this cluster stands with its center.
export function ThisSite({ status }: { status: Status }) {
	const may = useMay();
	const [tone, title, meaning] = verdicts[status.state] ?? ["plain", status.state, ""];
	const manages = may("admin:cluster") && status.state !== "retired";
	return (
		<>
			<header className="title">
				<h1>This site: {status.name}</h1>
			</header>
			<Note tone={tone}>
				<strong>{title}</strong> {meaning}
			</Note>
			{status.restored && (
				<Note tone="warn">
					<strong>This site was restored from a backup.</strong> Its people and applications may be out of date, so import a new feed file from your main cluster. If you blocked people after the backup was made, block them again.
				</Note>
			)}
			{status.clients_without_secret.length > 0 && <AwaitingSecrets clients={status.clients_without_secret} />}
			<div className="columns">
				<Card title="Feed">
					<Facts
						facts={[
							["Created", dated(status.as_of)],
							["Valid until", status.state !== "retired" && dated(status.valid_until)],
							["People", `${count.format(status.people)} from the main cluster, ${count.format(status.local_people)} local`],
							["Passkeys", status.shares_passkeys ? "Passkeys from the center (your main cluster) work at this site" : "Passkeys from the center (your main cluster) don't work at this site"],
						]}
					/>
					{manages && <Actions actions={[importFeed, downloadReport]} />}
				</Card>
				<CenterLink status={status} manages={manages} />
			</div>
			{status.state !== "retired" && <Extensions status={status} manages={manages} />}
			{may("read:users") && <Blocks />}
		</>
	);
}

export function FeedOutcome({ feed }: { feed: Schemas["FeedImport"] }) {
	if (feed.retired && !feed.repeated) {
		return <Note tone="warn">The final feed was imported, so this site is retired. The people and applications that came from the main cluster have been deleted here. Only accounts that were created at this site can sign in.</Note>;
	}
	return feed.repeated ? (
		<Note>This site has already imported this copy of people and applications. Nothing was changed.</Note>
	) : (
		<Note tone="good">
			The feed was imported. It added {count.format(feed.added)}, changed {count.format(feed.changed)} and removed {counted(feed.removed, "record")} (people, applications, groups, roles and scopes). The feed contains {people(feed.people)} and is valid until {exactly(feed.valid_until)}.
		</Note>
	);
}

const importFeed: Action = {
	label: "Import a feed",
	icon: Upload,
	question: "Get the feed file from an administrator of the center (your main cluster). In the main cluster's console, the administrator can download the file from this site's page. The administrator can also run: keystone site feed",
	fields: <FileField label="Feed file" hint="The file from your main cluster with this site's people and applications. Keystone refuses a file that is damaged, outdated or meant for another site." />,
	run: async (entered) => {
		const feed = await must(call.POST("/api/v1/admin/center/feed", { body: { content: await contentOf(entered) } }));
		forget(); // a token from after the deadline opens almost nothing
		return <FeedOutcome feed={feed} />;
	},
};

const downloadReport: Action = {
	label: "Download a report",
	icon: Download,
	run: async () => {
		const file = await must(call.POST("/api/v1/admin/center/report"));
		saveSiteFile(file);
		return (
			<Note tone="good">
				<p>
					Your browser is downloading the report {file.file_name}. Only your main cluster can read this file. The report says which update this site last imported and whom the site has blocked, and includes {counted(file.audit_events ?? 0, "audit entry", "audit entries")}.
				</p>
				<p>At your main cluster, import the file on the Sites page, or run: keystone site import {file.file_name}</p>
			</Note>
		);
	},
};

const setLink = (link: string) => must(call.PUT("/api/v1/admin/center/link", { body: { link } }));

function CenterLink({ status, manages }: { status: Status; manages: boolean }) {
	const change: Action = {
		label: status.link ? "Change the URL for syncing" : "Sync with the main cluster automatically",
		icon: Link2,
		question: "This site fetches updates of people and applications (feeds) from this URL, and sends its status reports to the same URL.",
		fields: <Field label="URL of the main cluster" name="link" type="url" required defaultValue={status.link || status.center_url} autoFocus />,
		run: async (entered) => <Note tone="good">This site now fetches updates of people and applications from {(await setLink(entered.text("link"))).link}.</Note>,
	};
	const turnOff: Action = {
		label: "Stop syncing with the main cluster",
		icon: Link2Off,
		question: "Stop fetching updates of people and applications from your main cluster? You must then import each update as a file. People whose access was revoked can still sign in here until you do so, or until this site's copy of people expires.",
		run: async () => {
			await setLink("");
			return <Note tone="good">This site no longer syncs with the main cluster. From now on, transfer data updates (feeds) and status reports as files.</Note>;
		},
	};
	return (
		<Card title="Center (your main cluster)">
			{status.link_problem && (
				<Note tone="warn">
					<strong>This site can't reach the center (your main cluster), but keeps trying. The last error was:</strong> {status.link_problem}
				</Note>
			)}
			<Facts
				facts={[
					["Address", status.center_url],
					status.link ? ["URL for syncing", status.link] : ["Automatic syncing", "Off. You exchange updates and status reports with the main cluster as files"],
					["Center's fingerprint", status.center_fingerprint],
					["Site's fingerprint", status.fingerprint],
				]}
			/>
			{manages && (
				<>
					<Actions actions={[change, status.link !== "" && turnOff]} />
					<p className="hint">
						If the center (your main cluster) was reinstalled, <Link href="/sites?open=join">enroll this site again</Link>.
					</p>
				</>
			)}
		</Card>
	);
}

function AwaitingSecrets({ clients }: { clients: string[] }) {
	return (
		<Card title="Applications with no client secret at this site yet">
			<p>The center (your main cluster) never sends client secrets to sites. Open each application, and create a secret that works at this site.</p>
			<ul className="lines roomy">
				{clients.map((id) => (
					<li key={id}>
						<Link href={`/clients?open=${encodeURIComponent(id)}`}>{id}</Link>
					</li>
				))}
			</ul>
		</Card>
	);
}

function Blocks() {
	const may = useMay();
	const query = useInfiniteQuery({
		queryKey: ["blocks"],
		queryFn: ({ pageParam: cursor }) => must(call.GET("/api/v1/admin/blocks", { params: { query: { cursor } } })),
		...byCursor,
	});
	const blocks = query.data?.pages.flatMap((page) => page.blocks) ?? [];
	const liftable = blocks.filter((block) => block.may_lift);
	const lift: Action = { // here too, because a block outlasts the account and its page
		label: "Lift a block",
		icon: UserCheck,
		question: "Allow somebody to sign in at this site again?",
		fields: <Select label="Person" name="user" options={liftable.map((block) => [block.user_id, block.username || block.user_id])} autoFocus />,
		run: async (entered) => <Receipt effective={(await liftBlock(entered.text("user"))).effective}>The block is lifted.</Receipt>,
	};
	return (
		<Card title="Blocks">
			<p>A block immediately stops a person from signing in at this site. Updates from the center (your main cluster) do not lift a block. This site's next report tells the main cluster about the block.</p>
			<Loaded query={query} size="2.5rem">
				{() => <BlockList blocks={blocks} />}
			</Loaded>
			<ShowMore query={query} />
			<Actions actions={[may("admin:users") && blockByName, liftable.length > 0 && lift]} />
		</Card>
	);
}
