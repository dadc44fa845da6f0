import { Play, Trash2 } from "lucide-react";
import { api, call, must, type Schemas } from "../api/client";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Check, type Entered } from "../ui/form";
import { Card } from "../ui/page";
import { Loaded, Note } from "../ui/state";
import { counted, exactly, Time } from "../ui/time";
import { partyName } from "./made";

type Key = Schemas["Credential"];

const label = (key: Key) => `${partyName(key.owner)}: ${key.name ?? key.id}`;
// details tell keys with the same name apart.
const details = (key: Key) => [key.title, key.created_at && `created ${exactly(key.created_at)}`, `ID ${key.id}`].filter(Boolean).join(" · ");

// count says how many of the keys with these ids are API keys, and how many are device passwords.
function count(keys: Key[], ids: string[]): string {
	const passwords = keys.filter((key) => key.type === "device_password" && ids.includes(key.id ?? "")).length;
	const others = ids.length - passwords;
	return [(others > 0 || passwords === 0) && counted(others, "API key"), passwords > 0 && counted(passwords, "device password")].filter(Boolean).join(" and ");
}

type Selection = Schemas["SuspendedAPIKeysRequest"];

// inParts sends "all" as several requests, because one would time out for tens of thousands of keys.
async function inParts(chosen: Selection, send: (body: Selection) => Promise<{ ids: string[] }>): Promise<string[]> {
	if (!chosen.all) {
		return (await send(chosen)).ids;
	}

	const done: string[] = [];
	for (;;) {
		const { ids } = await send({ all: true, limit: 500, after: done.at(-1) });
		if (ids.length === 0) {
			return done;
		}
		done.push(...ids);
	}
}

function actions(keys: Key[], warning: string): (Action | false)[] {
	const resume = async (chosen: Selection) => {
		const ids = await inParts(chosen, (body) => must(call.POST("/api/v1/admin/api-keys/suspended/resume", { body })));
		return <Note tone="good">Resumed {count(keys, ids)}.</Note>;
	};
	const discard = async (chosen: Selection) => {
		const ids = await inParts(chosen, (body) => must(call.POST("/api/v1/admin/api-keys/suspended/discard", { body })));
		return <Note tone="good">Revoked {count(keys, ids)}.</Note>;
	};
	const fields = keys.map((key) => <Check key={key.id} label={label(key)} hint={details(key)} name={`key-${key.id}`} />);
	const chosen = (entered: Entered) => {
		const ids = keys.map((key) => key.id ?? "").filter((id) => entered.checked(`key-${id}`));
		if (ids.length === 0) {
			throw { error_description: "Choose at least one API key or device password." };
		}
		return { ids };
	};
	const several = keys.length > 1;
	return [
		several && { label: "Resume some", icon: Play, question: warning, fields, run: async (entered) => resume(chosen(entered)) },
		keys.length > 0 && { label: "Resume all", icon: Play, danger: true, question: warning, run: () => resume({ all: true }) },
		several && { label: "Revoke some", icon: Trash2, danger: true, question: "Revoke these keys permanently?", fields, run: async (entered) => discard(chosen(entered)) },
		keys.length > 0 && { label: "Revoke all", icon: Trash2, danger: true, question: "Revoke all suspended keys permanently?", run: () => discard({ all: true }) },
	];
}

// SuspendedKeys are the API keys that wait for a decision after a restore or a recovery.
export function SuspendedKeys() {
	const query = api.useQuery("get", "/api/v1/admin/api-keys/suspended");
	return (
		<Card title="API keys and device passwords suspended by a restore or recovery">
			<Loaded query={query} size="2.5rem">
				{({ api_keys: keys, warning }) => (
					<>
						{keys.length > 0 ? (
							<ul className="lines">
								{keys.map((key) => (
									<li key={key.id}>
										<span>
											<bdi>{label(key)}</bdi> <span className="quiet">{details(key)}</span>
										</span>
										<Time at={key.last_used_at} empty="never used" />
									</li>
								))}
							</ul>
						) : (
							<p className="quiet">Nothing is suspended. Keystone suspends all API keys and device passwords when you restore or recover the cluster. You can then resume the suspended keys and passwords here.</p>
						)}
						<Actions actions={actions(keys, warning ?? "")} />
					</>
				)}
			</Loaded>
		</Card>
	);
}
