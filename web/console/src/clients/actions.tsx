import { useQuery } from "@tanstack/react-query";
import { CirclePause, CirclePlay, KeyRound, ShieldAlert, Trash2 } from "lucide-react";
import { call, must } from "../api/client";
import { type Planned, WhoLoses } from "../api/loss";
import { allowing, allows, useMay } from "../api/may";
import { EndedRenewals } from "../cluster/endedrenewals";
import { onlyLocal } from "../sites/origin";
import { AfterLockDown } from "../apikeys/made";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { eachRow, listed } from "../ui/bulk";
import { Secret } from "../ui/copy";
import { Select } from "../ui/form";
import { Note, Receipt } from "../ui/state";
import { duration, withLocalTimes } from "../ui/time";
import { UnconfirmedApplications, UnconfirmedDevices } from "../users/unconfirmed";
import type { Client } from "./client";
import { checksPasswords, isAPI } from "./kinds";

const pathOf = (client: Client) => ({ params: { path: { id: client.client_id } } });
const setActive = (client: Client, active: boolean) => must(call.PATCH("/api/v1/admin/clients/{id}", { ...pathOf(client), body: { is_active: active } }));
const deleteClient = (client: Client) => must(call.DELETE("/api/v1/admin/clients/{id}", pathOf(client)));

const hour = 3600;
const graces = [0, hour, 24 * hour, 7 * 24 * hour].map((seconds): [string, string] => [String(seconds), seconds > 0 ? `After ${duration(seconds)}` : "At once"]);

const newSecret = (client: Client, first: boolean): Action => ({
	label: "New secret",
	icon: KeyRound,
	question: first ? `${client.name} has no secret at this site yet. Create the first secret?` : `Create a new secret for ${client.name}?`,
	fields: !first && <Select label="The old secret stops working" name="grace_seconds" options={graces} defaultValue={24 * hour} hint="Allow enough time to enter the new secret in the application." autoFocus />,
	run: async (entered) => {
		const body = { grace_seconds: entered.number("grace_seconds") };
		const { client_secret: secret = "", ended = [], warnings = [] } = await must(call.POST("/api/v1/admin/clients/{id}/rotate-secret", { ...pathOf(client), body }));
		return (
			<Note tone="good">
				<p>The new secret is shown only now. {first && "It works only at this site."} {withLocalTimes([...ended, ...warnings].join(" "))}</p>
				<Secret text={secret} label="Client secret" />
			</Note>
		);
	},
});

const credentialsOf = (client: Client) => (client.linux ? "the device passwords and SSH certificates that people use to log in to these hosts" : checksPasswords(client) ? "the device passwords that people use to sign in to it" : "its tokens");

// An API has no tokens that a lock-down could revoke.
const andRevokes = (client: Client) => (isAPI(client) ? ", so that it can't check tokens" : ` and revokes all ${credentialsOf(client)}`);

const lockDown = (client: Client): Action => ({
	label: "Lock down",
	icon: ShieldAlert,
	danger: true,
	question: `Lock down the client “${client.name}”? Keystone ${client.fed ? "blocks the client at this site" : "disables the client"}${andRevokes(client)}. Use this if the client's secret was leaked.`,
	loss: client.fed ? undefined : { kind: "client", name: client.client_id, change: { is_active: false } },
	run: async () => {
		const ended = await must(call.POST("/api/v1/admin/clients/{id}/lock-down", pathOf(client)));
		return (
			<>
				<Receipt effective={ended.effective}>{client.name} is locked down. Nobody can use it{client.fed ? " at this site" : ""}{!isAPI(client) && `, and all ${credentialsOf(client)} are revoked`}.</Receipt>
				<AfterLockDown made={ended.made_for_others?.credentials} />
				<EndedRenewals names={ended.ended_renewals?.names} />
				<UnconfirmedDevices devices={ended.unconfirmed_devices} />
				<UnconfirmedApplications applications={ended.unconfirmed_applications} />
			</>
		);
	},
});

const hasSecret = (client: Client) => client.client_type === "confidential" && !client.saml;

// useAwaitsSecret tells whether a client from the center has no secret at this site yet. It is undefined while that is not known.
function useAwaitsSecret(client: Client): boolean | undefined {
	const may = useMay();
	const site = useQuery({ queryKey: ["awaiting secrets"], queryFn: () => must(call.GET("/api/v1/admin/center")), enabled: Boolean(client.fed) && may("read:cluster"), gcTime: 0 });
	return site.isFetched ? (site.data?.clients_without_secret.includes(client.client_id) ?? false) : undefined;
}

export function NewSecret({ client }: { client: Client }) {
	const first = useAwaitsSecret(client) ?? false;
	return <Actions actions={[hasSecret(client) && !client.workload && allows(client, "rotate_credentials") && newSecret(client, first)]} />;
}

export function ClientActions({ client, close }: { client: Client; close: () => void }) {
	const awaitsSecret = useAwaitsSecret(client);
	const locksDown = allows(client, "lock_down_client");
	const changes: (Action | false)[] = [
		!client.is_active && allows(client, "enable_client") && {
			label: "Enable",
			icon: CirclePlay,
			question: `Enable ${client.name}?`,
			run: async () => {
				const { warnings = [] } = await setActive(client, true);
				return <Note tone={warnings.length > 0 ? "warn" : "good"}>{client.name} is enabled. {warnings.join(" ")}</Note>;
			},
		},
		client.is_active && allows(client, "administer_client") && {
			label: "Disable",
			icon: CirclePause,
			question: <>Disable {client.name}? Nobody can use it until you enable it again.<WhoLoses kind="client" name={client.client_id} change={{ is_active: false }} /></>,
			run: async () => <Receipt effective={(await setActive(client, false)).effective}>{client.name} is disabled.</Receipt>,
		},
		client.is_active && locksDown && lockDown(client),
		!client.is_active && allows(client, "delete_client") && {
			label: "Delete",
			icon: Trash2,
			danger: true,
			question: <>Delete {client.name} for good?<WhoLoses kind="client" name={client.client_id} delete /></>,
			run: async () => {
				await deleteClient(client);
				close();
				return null;
			},
		},
	];
	const isUsable = client.is_active && (!hasSecret(client) || awaitsSecret === false);
	return <Actions actions={client.fed ? [changes[0], isUsable && locksDown && lockDown(client)] : changes} />;
}

// bulkActions are for the clients that are selected in the list. As on a client's page, only disabled ones can be deleted.
export function bulkActions(selected: Client[]): (Action | false)[] {
	const clients = onlyLocal(selected);
	const nameOf = (client: Client) => client.name;
	const offer = (action: string, done: string, change: (client: Client) => Promise<object | undefined>, { label, icon, danger }: Pick<Action, "label" | "icon" | "danger">, planned?: Partial<Planned>) => {
		const allowed = allowing(clients, action);
		const loss = planned && { kind: "client", names: allowed.map(({ client_id: id }) => id), ...planned };
		return allowed.length > 0 && { label, icon, danger, loss, question: `${label} ${listed(allowed.map(nameOf))}${planned?.delete ? " for good" : ""}?`, run: () => eachRow(allowed, nameOf, done, change) };
	};
	return [
		clients.some((client) => !client.is_active) && offer("enable_client", "Enabled", (client) => setActive(client, true), { label: "Enable", icon: CirclePlay }),
		clients.some((client) => client.is_active)
			? offer("administer_client", "Disabled", (client) => setActive(client, false), { label: "Disable", icon: CirclePause, danger: true }, { change: { is_active: false } })
			: offer("delete_client", "Deleted", deleteClient, { label: "Delete", icon: Trash2, danger: true }, { delete: true }),
	];
}
