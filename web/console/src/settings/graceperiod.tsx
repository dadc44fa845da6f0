import { useState } from "react";
import { Link } from "wouter";
import { useMay } from "../api/may";
import { type Entered, Select } from "../ui/form";
import { exactly } from "../ui/time";
import { choices } from "./table";

export const secondFactor = "KEYSTONE_SECOND_FACTOR";
const from = "KEYSTONE_SECOND_FACTOR_FROM";

const day = 86_400_000;

// The server takes a date for midnight, UTC. Rounding up gives people at least that many days.
const inDays = (days: number) => new Date(Date.now() + (days + 1) * day).toISOString().slice(0, 10);

// readGracePeriod removes the end of the grace period if a second factor is no longer required.
export const readGracePeriod = (entered: Entered) => ({ [from]: entered.text(from) });

// GracePeriod has the fields for who needs a second factor, and from when. until is the present end of the grace period.
export function GracePeriod({ value, until }: { value: string; until: string }) {
	const may = useMay();
	const [policy, setPolicy] = useState(value);
	const running = Date.parse(until) > Date.now();
	const periods = [7, 14, 30].map((days): [string, string] => [inDays(days), `After ${days} days`]).filter(([end]) => end !== until);
	const options: [string, string][] = [...periods, ["", "At once"]];
	if (running) {
		options.unshift([until, `On ${exactly(until)}`]);
	}
	return (
		<>
			<Select label="Value" name={secondFactor} options={choices[secondFactor] ?? []} value={policy} onChange={({ target }) => setPolicy(target.value)} />
			{policy === "required" && (
				<Select
					label="Starting"
					name={from}
					options={options}
					defaultValue={running ? until : value === "required" ? "" : inDays(14)}
					hint="From this date on, everybody needs a second factor to sign in. Before that, Keystone only reminds people to set one up."
				/>
			)}
			{may("read:roles") && (
				<p>
					To require a second factor only of some people, such as administrators, <Link href="/roles">open their role</Link> and
					select “People with this role need a second factor”.
				</p>
			)}
			<p>
				<Link href="/users?state=no-second-factor">Show the people without a second factor</Link>
			</p>
		</>
	);
}
