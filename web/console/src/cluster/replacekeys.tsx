import { KeyRound, X } from "lucide-react";
import { useState } from "react";
import { api, call, must } from "../api/client";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Snippet } from "../ui/copy";
import { Check } from "../ui/form";
import { Loaded, Note } from "../ui/state";
import { exactly } from "../ui/time";

const outcomes: Record<string, string> = { replaced: "Keystone replaces", revoked: "Keystone revokes", manual: "You take care of" };

const start: Action = {
	label: "Replace all keys",
	icon: KeyRound,
	danger: true,
	question: "Replace all keys, and revoke all tokens, sessions, API keys and device passwords? Applications and devices that trust an old certificate stop working until they get the new one.",
	fields: <Check label="I have already changed the cluster secret since the theft" name="secret_changed" />,
	run: async (entered) => {
		await must(call.POST("/api/v1/admin/cluster/key-replacement", { body: { secret_changed: entered.checked("secret_changed") } }));
		return <Note tone="good">The replacement has started. You will be signed out when the keys change.</Note>;
	},
};

const cancel: Action = {
	label: "Cancel the replacement",
	icon: X,
	question: "Keep using the current keys?",
	run: async () => {
		await must(call.POST("/api/v1/admin/cluster/key-replacement/cancel"));
		return <Note tone="good">The replacement is canceled. No key was changed.</Note>;
	},
};

// ReplaceKeys is the remedy for a stolen machine. It needs admin:cluster.
export function ReplaceKeys() {
	const progress = api.useQuery("get", "/api/v1/admin/cluster/key-replacement", {}, { refetchInterval: 5000 });
	const [listed, setListed] = useState(false);
	return (
		<section className="card" aria-labelledby="replace-keys">
			<header>
				<h2 id="replace-keys">After a theft</h2>
			</header>
			<div className="body stack">
				<p>If a machine, a disk or the cluster secret was stolen, replace all keys. You will need a shell on each remaining machine.</p>
				<Loaded query={progress}>
					{({ state, waiting_for, finished_at }) => (
						<>
							{state === "waiting" && <Note tone="bad">The keys are not replaced yet. Complete these steps, and the cluster then continues by itself.</Note>}
							{waiting_for.map((step, i) => (
								<div className="stack" key={step.text}>
									<p>
										{i + 1}. {step.text}
									</p>
									{step.command && <Snippet label={`Command for step ${i + 1}`} text={step.command} />}
								</div>
							))}
							{state === "running" && <Note tone="warn">The cluster is replacing its keys.</Note>}
							{finished_at && <p className="quiet">All keys were last replaced on {exactly(finished_at)}.</p>}
							<details onToggle={(event) => setListed(event.currentTarget.open)}>
								<summary>{state === "finished" ? "What people must still do" : "What will change"}</summary>
								{listed && <Secrets finished={state === "finished"} />}
							</details>
							<Actions actions={[state === "waiting" ? cancel : state !== "running" && start]} />
						</>
					)}
				</Loaded>
			</div>
		</section>
	);
}

// Secrets reads every stored secret's row, so it is loaded only on request.
function Secrets({ finished }: { finished: boolean }) {
	const list = api.useQuery("get", "/api/v1/admin/cluster/key-replacement/secrets");
	return (
		<Loaded query={list}>
			{({ secrets }) => (
				<ul className="stack">
					{secrets
						.filter((secret) => !finished || (secret.remedy && secret.remaining !== 0))
						.map((secret) => {
							const count = finished ? secret.remaining : secret.count;
							return (
								<li key={secret.kind}>
									<strong>
										{!finished && `${outcomes[secret.outcome]}: `}
										{secret.title}
										{count ? ` (${count})` : ""}
									</strong>
									{secret.remedy && <p>{secret.remedy}</p>}
									{finished && secret.names && <p className="quiet">Not changed yet: {secret.names.join(", ")}</p>}
								</li>
							);
						})}
				</ul>
			)}
		</Loaded>
	);
}
