import { LastDay } from "../analytics/analytics";
import { api } from "../api/client";
import { useMay } from "../api/may";
import { Latest } from "../audit/latest";
import { Empty, Loaded } from "../ui/state";
import { count } from "../ui/time";
import { ClusterCard } from "./cluster";
import { Findings } from "./findings";

export function Overview() {
	const may = useMay();
	return (
		<>
			<header className="title">
				<h1>Overview</h1>
			</header>
			{!may("read:cluster") && !may("read:audit") && (
				<Empty title="Your roles don't give you access to any console screen">
					<p>Use your permissions through the command line or the API, or ask an administrator for more permissions.</p>
				</Empty>
			)}
			{may("read:cluster") && <Findings />}
			{may("read:cluster") && <ClusterCard />}
			{may("read:cluster") && <Figures />}
			<div className={may("read:cluster") && may("read:audit") ? "beside" : undefined}>
				{may("read:cluster") && <LastDay />}
				{may("read:audit") && <Latest />}
			</div>
		</>
	);
}

function Figures() {
	const stats = api.useQuery("get", "/api/v1/admin/stats", {}, { refetchInterval: 15_000 });
	return (
		<Loaded query={stats} size="6.25rem">
			{(stats) => {
				const disabled = stats.users - stats.active_users;
				return (
					<dl className="card figures">
						<Figure name="Users" value={stats.users} more={disabled ? `${count.format(disabled)} disabled` : "all active"} />
						<Figure name="Sessions" value={stats.sessions} more="open now" />
						<Figure name="Clients" value={stats.clients} more={`${count.format(stats.scopes)} scopes`} />
						<Figure name="Token revocations" value={stats.revocations} more="stored until the revoked tokens expire" />
					</dl>
				);
			}}
		</Loaded>
	);
}

function Figure({ name, value, more }: { name: string; value: number; more: string }) {
	return (
		<div>
			<dt>{name}</dt>
			<dd>
				<span className="number">{count.format(value)}</span>
				<span className="quiet">{more}</span>
			</dd>
		</div>
	);
}
