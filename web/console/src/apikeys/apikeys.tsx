import { KeyRound, RefreshCw, Trash2 } from "lucide-react";
import { api, call, must, type Schemas } from "../api/client";
import { allows } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Secret } from "../ui/copy";
import { Field, Select } from "../ui/form";
import { Card } from "../ui/page";
import { Loaded, Note, Receipt } from "../ui/state";
import { Time, exactly } from "../ui/time";
import { endOfKey } from "./end";

interface Owner {
	id: string;
	service?: boolean;
	robot?: boolean;
}

const createKey = ({ id, service }: Owner, body: Schemas["APIKeyRequest"]) =>
	must(service ? call.POST("/api/v1/admin/clients/{id}/api-keys", { params: { path: { id } }, body }) : call.POST("/api/v1/admin/users/{id}/api-keys", { params: { path: { id } }, body }));

function revokeKey({ id, service }: Owner, key_id: string) {
	const options = { params: { path: { id, key_id } } };
	return must(service ? call.DELETE("/api/v1/admin/clients/{id}/api-keys/{key_id}", options) : call.DELETE("/api/v1/admin/users/{id}/api-keys/{key_id}", options));
}

function rotateKey({ id, service }: Owner, key_id: string, body: Schemas["APIKeyRotation"]) {
	const options = { params: { path: { id, key_id } }, body };
	return must(service ? call.POST("/api/v1/admin/clients/{id}/api-keys/{key_id}/rotate", options) : call.POST("/api/v1/admin/users/{id}/api-keys/{key_id}/rotate", options));
}

function NewKey({ made }: { made: Schemas["APIKey"] }) {
	return (
		<Note tone="good">
			<p>The key is shown only now.</p>
			<Secret text={made.key ?? ""} label="API key" />
		</Note>
	);
}

function ChooseKey({ keys }: { keys: Schemas["APIKey"][] }) {
	const label = (key: Schemas["APIKey"]) => `${key.name}${key.last_four ? ` (…${key.last_four})` : ""}, created ${exactly(key.created_at)}`;
	return <Select label="Key" name="key" options={keys.map((key) => [key.id, label(key)])} />;
}

const createAction = (owner: Owner): Action => ({
	label: "Create an API key",
	icon: KeyRound,
	question: "Anybody who has the key can act on behalf of the key's owner. The key is limited to the scopes that you enter here.",
	fields: (
		<>
			<Field label="Name" name="name" required hint="What the key is for." autoFocus />
			<Field label="Scopes" name="scopes" placeholder="read:orders" hint="Separate the scopes with spaces. The key's owner must have these scopes." />
			<Field label="Days until it expires" name="expires_in_days" type="number" min={1} max={730} defaultValue={90} />
			{owner.robot && <Field label="API" name="application" required hint="The client ID of the API that the key is for. The API must admit one of the robot's roles or groups." />}
			{!owner.service && !owner.robot && <Field label="Application" name="application" hint="Optional: the client ID of the application that the key is for. The key gets that application's audiences, access rules and claims." />}
		</>
	),
	run: async (entered) => {
		const made = await createKey(owner, {
			name: entered.text("name"),
			scopes: entered.spaced("scopes"),
			expires_in_days: entered.number("expires_in_days"),
			application: owner.service ? undefined : entered.text("application") || undefined,
		});
		return <NewKey made={made} />;
	},
});

const mayBeRotated = (key: Schemas["APIKey"]) => !key.rotated && !key.suspended && !key.paused;

const rotateAction = (owner: Owner, keys: Schemas["APIKey"][]): Action => ({
	label: "Rotate an API key",
	icon: RefreshCw,
	question: "The new key has the same name, scopes, application and lifetime. The old key keeps working while you put the new one in its place.",
	fields: (
		<>
			<ChooseKey keys={keys} />
			<Field label="Hours until the old key stops working" name="hours" type="number" required min={0} max={720} defaultValue={24} hint="If the key was stolen, enter 0." />
		</>
	),
	run: async (entered) => <NewKey made={await rotateKey(owner, entered.text("key"), { grace_seconds: 3600 * Number(entered.text("hours")) })} />,
});

const revokeAction = (owner: Owner, keys: Schemas["APIKey"][]): Action => ({
	label: "Revoke an API key",
	icon: Trash2,
	danger: true,
	question: "Revoke an API key? Programs that use it lose access at once.",
	fields: <ChooseKey keys={keys} />,
	run: async (entered) => {
		const { effective } = await revokeKey(owner, entered.text("key"));
		return <Receipt effective={effective}>The key is revoked.</Receipt>;
	},
});

// APIKeys are those of a user, or of a service.
export function APIKeys({ of, ...owner }: Owner & { of: Schemas["User"] | Schemas["Client"] }) {
	const kind = owner.service ? "client" : "user";
	const query = api.useQuery("get", owner.service ? "/api/v1/admin/clients/{id}/api-keys" : "/api/v1/admin/users/{id}/api-keys", { params: { path: { id: owner.id } } });
	return (
		<Card title="API keys">
			<Loaded query={query} size="2.5rem">
				{({ api_keys: keys }) => (
					<>
						{keys.length > 0 ? (
							<ul className="lines">
								{keys.map((key) => (
									<li key={key.id}>
										<span>
											<bdi>{key.name}</bdi> <span className="quiet">{[key.last_four && `…${key.last_four}`, key.rotated && "rotated", key.paused && (key.paused_since ? "paused by an import" : "paused"), key.suspended && "suspended after a restore (an administrator with all scopes can resume it on the Backups page)", key.application, key.scopes.join(" "), endOfKey(key.expires_at, of)].filter(Boolean).join(" · ")}</span>
										</span>
										<Time at={key.last_used_at} empty="never used" />
									</li>
								))}
							</ul>
						) : (
							<p className="quiet">No API keys yet. A script sends an API key as a bearer token. Your services check the key by introspection.</p>
						)}
						<Actions actions={[allows(of, `create_${kind}_key`) && createAction(owner), keys.some(mayBeRotated) && allows(of, `create_${kind}_key`) && rotateAction(owner, keys.filter(mayBeRotated)), keys.length > 0 && allows(of, `revoke_${kind}_key`) && revokeAction(owner, keys)]} />
					</>
				)}
			</Loaded>
		</Card>
	);
}
