import { useQuery } from "@tanstack/react-query";
import { Download } from "lucide-react";
import { useState } from "react";
import { Link } from "wouter";
import { api, call, must, type Schemas } from "../api/client";
import { Secret } from "../ui/copy";
import { saveAs } from "../ui/file";
import { Check, type Entered, Field, Form } from "../ui/form";
import { Card, Page } from "../ui/page";
import { Facts } from "../ui/sheet";
import { Loaded, Note } from "../ui/state";
import { count } from "../ui/time";
import { FileField, contentOf } from "./files";
import { hasJoined } from "./origin";
import { Fingerprint, Outcome, dated } from "./parts";
import { FeedOutcome } from "./status";

type Feed = Schemas["FeedImport"];

// Enrollment makes this cluster a site. A site comes here again if its center was set up anew.
export function Enrollment() {
	const query = api.useQuery("get", "/api/v1/admin/center", {});
	const [joined, setJoined] = useState<Feed>();
	const again = !joined && query.data && hasJoined(query.data);
	return (
		<Page list="Sites" title={again ? "Join a main cluster again" : "Make this cluster a remote site"} about="A site keeps its own accounts, keys and sessions, and gets additional people and applications from the center (your main cluster).">
			{joined ? (
				<Outcome>
					<Note tone="good">
						This cluster is now the site {joined.name}. <Link href="/sites">See what is left to do</Link>
					</Note>
					<FeedOutcome feed={joined} />
				</Outcome>
			) : (
				<Loaded query={query} size="20rem">
					{({ state }) => (
						<div className="columns">
							<div className="fields">
								<Request made={state !== "none"} />
							</div>
							<Join done={setJoined} />
						</div>
					)}
				</Loaded>
			)}
		</Page>
	);
}

// Request makes the keys of the site when somebody asks. After that it is the same each time, and is shown without asking.
function Request({ made }: { made: boolean }) {
	const [asked, setAsked] = useState(made);
	const query = useQuery({ queryKey: ["site request"], queryFn: () => must(call.POST("/api/v1/admin/center/request")), enabled: asked, staleTime: "static", gcTime: 0 });
	return (
		<Card title="1. Send a request to the main cluster">
			<p>Send the request to an administrator of the center (your main cluster). The request contains no secrets. That administrator adds your site, and sends you a file with people and applications, called a feed.</p>
			{asked ? (
				<Loaded query={query} size="12rem">
					{({ request, fingerprint }) => (
						<Outcome>
							<Secret text={request} label="Request" />
							<div className="buttons">
								<button type="button" onClick={() => saveAs(new Blob([`${request}\n`], { type: "text/plain" }), "keystone-site-request.txt")}>
									<Download aria-hidden />
									Download the request
								</button>
							</div>
							<Fingerprint of="site" text={fingerprint} />
							<p className="hint">Compare this fingerprint with the fingerprint that the main cluster's administrator sees. Use a different channel than you used for the request, such as a phone call.</p>
						</Outcome>
					)}
				</Loaded>
			) : (
				<div className="buttons">
					<button type="button" className="primary" onClick={() => setAsked(true)}>
						Create the request
					</button>
				</div>
			)}
		</Card>
	);
}

// Join has the fingerprint typed in. One that is only shown would be confirmed unread.
function Join({ done }: { done: (feed: Feed) => void }) {
	const [checked, setChecked] = useState<{ content: string; feed: Feed }>();
	const check = async (entered: Entered) => {
		const content = await contentOf(entered);
		return { content, feed: await must(call.POST("/api/v1/admin/center/feed", { body: { content, dry_run: true } })) };
	};
	return (
		<Card title="2. Import the file that you get back">
			{checked ? (
				<Outcome>
					<Facts
						facts={[
							["Main cluster", checked.feed.center_url],
							["Name of this site", checked.feed.name],
							["People", count.format(checked.feed.people)],
							["Created", dated(checked.feed.as_of)],
							["Valid until", dated(checked.feed.valid_until)],
							["Signed by", checked.feed.fingerprint],
						]}
					/>
					<Form
						submit="Join"
						cancel={() => setChecked(undefined)}
						done={done}
						send={(entered) => must(call.POST("/api/v1/admin/center/feed", { body: { content: checked.content, fingerprint: entered.text("fingerprint"), offline: entered.checked("offline") } }))}
					>
						<Field label="Fingerprint that the main cluster's administrator gave you" name="fingerprint" required pattern=".*\S.*" hint="Don't copy the fingerprint shown above. That fingerprint comes from the feed file, and the file could be forged." />
						<Check label="This site can't reach the main cluster over the network" name="offline" hint="You then carry files by hand: updates of people and applications (feeds) to this site, and status reports back to the main cluster. You can turn on automatic sync later." />
						<p>After this cluster joins, people can no longer register here, and the main cluster's password rules apply. If a local account has the same name as an account from the main cluster, Keystone renames the local account.</p>
					</Form>
				</Outcome>
			) : (
				<Form submit="Check the feed" send={check} done={setChecked}>
					<FileField label="Feed file" hint="Keystone first shows you which cluster signed this file. Nothing changes in this step." />
				</Form>
			)}
		</Card>
	);
}
