import { useQuery } from "@tanstack/react-query";
import { TriangleAlert } from "lucide-react";
import { type ReactNode, useState } from "react";
import { base } from "../api/base";
import { call, must } from "../api/client";
import { counted, exactly } from "../ui/time";

// From this difference on, in milliseconds, the codes of authenticator apps fail.
const clockTolerance = 60_000;

async function ask() {
	const sent = Date.now();
	const { alerts = [], time } = await must(call.GET("/api/v1/admin/attention"));
	const received = Date.now();
	// The node read its clock between the two moments, so a slow answer is no difference.
	const clocksDiffer = Date.parse(time) < sent - clockTolerance || Date.parse(time) > received + clockTolerance;
	return { alerts, time, clocksDiffer, browserTime: new Date(received).toISOString() };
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
	const [open, setOpen] = useState(false);
	if (!data) {
		return null;
	}
	const { alerts, time, clocksDiffer, browserTime } = data;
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
