import { useQuery } from "@tanstack/react-query";
import { UserCheck, UserX } from "lucide-react";
import { call, must, type Schemas } from "../api/client";
import { useMay } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Select } from "../ui/form";
import { Card } from "../ui/page";
import { Badge, Loaded, Receipt } from "../ui/state";
import { count, exactly } from "../ui/time";
import { dated } from "./parts";

type Account = Schemas["SiteAccount"];

const choose = (accounts: Account[]) => <Select label="Account" name="account" options={accounts.map((one) => [one.id, one.username || one.id])} autoFocus />;

// SiteAccounts are the people to whom a site has given access itself.
export function SiteAccounts({ site }: { site: Schemas["Site"] }) {
	const params = { path: { id: site.id } };
	const query = useQuery({ queryKey: ["site accounts", site.id], queryFn: () => must(call.GET("/api/v1/admin/sites/{id}/accounts", { params })) });
	const manages = useMay()("admin:cluster") && site.state !== "retired";
	const all = query.data?.accounts ?? [];
	const local = all.filter((one) => one.local && !one.disabled_by_center);
	const disabled = all.filter((one) => one.disabled_by_center);
	const disable: Action = {
		label: "Disable an account",
		icon: UserX,
		danger: true,
		question: `Disable an account that was created at ${site.name}? The change takes effect with the site's next update. The site must keep at least one local administrator, so you can't disable the last one.`,
		fields: choose(local),
		run: async (entered) => {
			const { effective } = await must(call.POST("/api/v1/admin/sites/{id}/accounts/disable", { params, body: { account: entered.text("account") } }));
			return <Receipt effective={effective}>The account will be disabled with the site's next update.</Receipt>;
		},
	};
	const release: Action = {
		label: "Let the site re-enable an account",
		icon: UserCheck,
		question: `The accounts listed below were disabled from this cluster, so the administrators of ${site.name} can't re-enable them. Allow them to re-enable the selected account? The change takes effect with the site's next update.`,
		fields: choose(disabled),
		run: async (entered) => {
			const { effective } = await must(call.POST("/api/v1/admin/sites/{id}/accounts/release", { params, body: { account: entered.text("account") } }));
			return <Receipt effective={effective}>After the site's next update, its administrators can re-enable the account.</Receipt>;
		},
	};
	return (
		<Card title="Accounts created at the site, and access granted there">
			<Loaded query={query} size="6rem">
				{({ accounts, total, reported_at: at }) => (
					<>
						<p>{at ? `The site reported these accounts on ${dated(at)}.` : "The site has not reported any accounts yet. Sites that run Keystone 0.3.0 don't report their accounts."}</p>
						<ul className="lines roomy">
							{accounts.map((one) => (
								<AccountLine key={one.id} account={one} />
							))}
						</ul>
						{total > accounts.length && <p className="quiet">This list omits {count.format(total - accounts.length)} of the site's accounts, because they did not fit into the site's report.</p>}
					</>
				)}
			</Loaded>
			{manages && <Actions actions={[local.length > 0 && disable, disabled.length > 0 && release]} />}
		</Card>
	);
}

function AccountLine({ account }: { account: Account }) {
	const direct = account.memberships.map(({ kind, name, until }) => `${kind} ${name}${until ? ` until ${exactly(until)}` : ""}`);
	const inherited = account.roles.filter((role) => !account.memberships.some(({ kind, name }) => kind === "role" && name === role));
	return (
		<li>
			<span>
				<strong>{account.username || account.id}</strong> {account.local ? <Badge>Local</Badge> : <Badge tone="accent">From main cluster</Badge>}{" "}
				{account.administrator && <Badge tone="warn">{account.has_second_factor ? "Administrator" : "Administrator without a second factor"}</Badge>}{" "}
				{account.disabled_by_center ? <Badge tone="bad">{account.active ? "Will be disabled with the next feed" : "Disabled by the main cluster"}</Badge> : !account.active && <Badge>Disabled</Badge>}
			</span>
			<span className="quiet">{[...direct, ...inherited.map((role) => `role ${role}`)].join(", ")}</span>
		</li>
	);
}
