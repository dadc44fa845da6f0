import { useQuery } from "@tanstack/react-query";
import { TriangleAlert } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { base } from "../api/base";
import { api, call, must, type Schemas } from "../api/client";
import { counted, exactly } from "../ui/time";
import { places } from "./findings";

// From this difference on, in milliseconds, the codes of authenticator apps fail.
const clockTolerance = 60_000;

// A node repeats its checks after at most two minutes, so an alert can outlive its cause by that much. This is a little longer.
const alertDelay = 150_000;

async function ask() {
	const sent = Date.now();
	const { alerts = [], time } = await must(call.GET("/api/v1/admin/attention"));
	const received = Date.now();
	// The node read its clock between the two moments, so a slow answer is no difference.
	const clocksDiffer = Date.parse(time) < sent - clockTolerance || Date.parse(time) > received + clockTolerance;
	return { alerts, time, clocksDiffer, browserTime: new Date(received).toISOString() };
}

// isOutdated tells whether the cluster's status shows that the cause of an alert is gone.
function isOutdated(alert: Schemas["Alert"], { nodes }: Schemas["Cluster"], now: string): boolean {
	const running = (name?: string) => nodes.find((node) => node.name === name && node.state === "alive");
	switch (alert.code) {
		case "node_down": {
			// A node that has been running for longer may answer here, and still be cut off from the node that reports it.
			const started = running(alert.node)?.started_at;
			return !!started && Date.parse(now) - Date.parse(started) < alertDelay;
		}
		case "no_leader":
			return alert.reported_by.every((name) => running(name)?.has_lease);
		default:
			return false;
	}
}

// Attention shows the serious findings of all nodes above every screen. It also compares clocks, because nodes without a time server
// can agree on a wrong time.
export function Attention() {
	const { data } = useQuery({
		queryKey: ["attention"],
		queryFn: ask,
		// Whoever is mending a problem waits for the banner to go.
		refetchInterval: ({ state }) => (state.data?.alerts.length ? 5000 : 60_000),
		retry: false,
	});
	const aboutNodes = data?.alerts.some(({ code }) => code === "node_down" || code === "no_leader") ?? false;
	const status = api.useQuery("get", "/api/v1/admin/cluster", {}, { refetchInterval: 5000, enabled: aboutNodes });
	const [open, setOpen] = useState(false);
	if (!data) {
		return null;
	}

	const { time, clocksDiffer, browserTime } = data;
	const alerts = data.alerts.filter((alert) => !(status.isSuccess && isOutdated(alert, status.data, time)));
	return (
		<>
			{alerts.length > 0 && (
				<Banner label="Serious findings" urgent={alerts.some(({ severity }) => severity === "critical")}>
					<details open={open} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
						<summary>
							<strong>Keystone needs attention:</strong> {counted(alerts.length, "problem")}
						</summary>
						{open && alerts.map(({ code, node, summary, remedy, manual, reported_by }) => (
							<p key={`${code} ${node}`}>
								<strong>{summary}</strong> {remedy} Found on {reported_by.join(", ")}. <a href={base + manual}>Read the manual</a>
								{places[code] && <> · <Link href={places[code][1]}>{places[code][0]}</Link></>}
							</p>
						))}
					</details>
				</Banner>
			)}
			{clocksDiffer && (
				<Banner label="Clocks">
					<strong>Keystone's clock differs from this computer's.</strong> Keystone has {exactly(time)}, and this computer has {exactly(browserTime)}. If this
					computer is right, <a href={`${base}/docs/guide/reference/clocks.html#correct-the-time`}>correct the cluster's time</a>.
				</Banner>
			)}
		</>
	);
}

// Banner is a landmark instead of a live region, because it may stay for days.
function Banner({ label, urgent, children }: { label: string; urgent?: boolean; children: ReactNode }) {
	return (
		<section className={`note ${urgent ? "bad" : "warn"}`} aria-label={label}>
			<TriangleAlert aria-hidden />
			<div>{children}</div>
		</section>
	);
}
