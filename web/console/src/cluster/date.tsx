import { Check } from "lucide-react";
import { base } from "../api/base";
import { call, must, type Schemas } from "../api/client";
import { useMay } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Note } from "../ui/state";
import { exactly } from "../ui/time";

export function UnconfirmedDate({ gap }: { gap: Schemas["UnconfirmedDate"] }) {
	const may = useMay();
	// The browser's clock is a second opinion: the cluster refuses a date that differs from its own.
	const now = new Date();
	const date = new Date(now.getTime() - now.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
	const days = Math.ceil(gap.remaining_seconds / 86_400);
	const confirm: Action = {
		label: "Confirm the date",
		icon: Check,
		danger: true,
		question: `Is today ${date}? Keystone then deletes old audit entries and expired credentials, and disables inactive accounts if you have set that up.`,
		run: async () => {
			await must(call.POST("/api/v1/admin/cluster/confirm-date", { body: { date } }));
			return <Note tone="good">The date is confirmed.</Note>;
		},
	};
	return (
		<section className="card" aria-labelledby="unconfirmed-date">
			<header>
				<h2 id="unconfirmed-date">Is the date right?</h2>
			</header>
			<div className="body stack">
				<p>
					The cluster's date has moved from {exactly(gap.from)} to {exactly(gap.to)}. Either the cluster was switched off, or its clock is wrong.
				</p>
				<p>
					Keystone refuses expired credentials. It won't delete or disable anything because of the new date until you confirm it, or until the cluster has run for{" "}
					{days === 1 ? "one more day" : `${days} more days`}. If the date is wrong, <a href={`${base}/docs/guide/reference/clocks.html`}>repair the clock</a>.
				</p>
				{may("admin:cluster") && <Actions actions={[confirm]} />}
			</div>
		</section>
	);
}
