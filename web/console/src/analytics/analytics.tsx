import { Link } from "wouter";
import type { Schemas } from "../api/client";
import { useAddress } from "../ui/address";
import { Chart, Legend } from "../ui/chart";
import { Loaded } from "../ui/state";
import { count } from "../ui/time";
import { type Activity, logins, series, type Span, spans, total, useActivity } from "./activity";
import { Figures } from "./figures";

type Analytics = Schemas["Analytics"];

export function Analytics() {
	const address = useAddress();
	const wanted = address.get("span");
	const span: Span = wanted in spans ? (wanted as Span) : "day";
	return (
		<>
			<header className="title">
				<h1>Analytics</h1>
				<nav className="choice" aria-label="Time">
					{Object.entries(spans).map(([name, { label }]) => (
						<Link key={name} href={address.link({ span: name })} aria-current={name === span ? "true" : undefined}>
							{label}
						</Link>
					))}
				</nav>
			</header>
			<Figures />
			<Loaded query={useActivity(span)} size="40rem">
				{(analytics) => (
					<>
						<section className="card" aria-labelledby="logins">
							<header>
								<h2 id="logins">Sign-ins</h2>
								<Legend series={["Signed in", "Failed"]} totals={[total(analytics.points, (point) => point.logins), total(analytics.points, (point) => point.failed_logins)]} />
							</header>
							<Chart label="Sign-ins over time" series={["Signed in", "Failed"]} points={series(analytics, logins)} />
						</section>
						<div className="columns">
							<One title="Active people" about={(most) => `Peak: ${most} per ${analytics.step}`} most analytics={analytics} of={(point) => point.active_users} />
							<One title="Tokens issued" about={(all) => `${all} to people`} analytics={analytics} of={(point) => point.tokens_issued} />
						</div>
						<Numbers {...analytics} />
					</>
				)}
			</Loaded>
		</>
	);
}

interface OneProps {
	title: string;
	about: (n: string) => string;
	most?: boolean; // tell the highest number, for those who came twice are not two
	analytics: Analytics;
	of: (point: Activity) => number;
}

function One({ title, about, most, analytics, of }: OneProps) {
	const n = most ? Math.max(...analytics.points.map(of)) : total(analytics.points, of);
	return (
		<section className="card" aria-label={title}>
			<header>
				<h2>{title}</h2>
				<span className="quiet">{about(count.format(n))}</span>
			</header>
			<Chart label={`${title} over time`} series={[title]} points={series(analytics, (point) => [of(point)])} height={180} />
		</section>
	);
}

// Numbers are what the charts show, as a table of the times at which anything happened.
function Numbers(analytics: Analytics) {
	const rows = series(analytics, (point) => [point.logins, point.failed_logins, point.active_users, point.tokens_issued]).filter(({ values }) => values.some(Boolean));
	return (
		<details className="card numbers">
			<summary>Show the numbers</summary>
			<table>
				<thead>
					<tr>
						{[analytics.step === "hour" ? "Hour" : "Day (UTC)", "Signed in", "Failed", "Active people", "Tokens"].map((name) => (
							<th key={name} scope="col">
								{name}
							</th>
						))}
					</tr>
				</thead>
				<tbody>
					{rows.reverse().map(({ label, values }) => (
						<tr key={label}>
							<th scope="row">{label}</th>
							{values.map((value, i) => (
								<td key={i}>{count.format(value)}</td>
							))}
						</tr>
					))}
				</tbody>
			</table>
		</details>
	);
}

// LastDay is the part of it on Home.
export function LastDay() {
	return (
		<section className="card" aria-labelledby="last-day">
			<Loaded query={useActivity("day")} size="18rem">
				{(analytics) => (
					<>
						<header>
							<h2 id="last-day">Sign-ins in 24 hours</h2>
							<Legend series={["Signed in", "Failed"]} totals={[total(analytics.points, (point) => point.logins), total(analytics.points, (point) => point.failed_logins)]} />
							<Link href="/analytics">Analytics</Link>
						</header>
						<Chart label="Sign-ins in the last 24 hours" series={["Signed in", "Failed"]} points={series(analytics, logins)} height={270} />
					</>
				)}
			</Loaded>
		</section>
	);
}
