import { api } from "../api/client";
import { Loaded } from "../ui/state";
import { count } from "../ui/time";

export function Figures() {
	const stats = api.useQuery("get", "/api/v1/admin/stats", {}, { refetchInterval: 15_000 });
	return (
		<Loaded query={stats} size="6.25rem">
			{(stats) => {
				const disabled = stats.users - stats.active_users;
				return (
					<dl className="card figures">
						<Figure name="People" value={stats.users} more={disabled ? `${count.format(disabled)} disabled` : "all active"} />
						<Figure name="Sessions" value={stats.sessions} more="open now" />
						<Figure name="Applications" value={stats.clients} more={`${count.format(stats.scopes)} scopes`} />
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
