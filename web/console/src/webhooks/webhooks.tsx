import { CirclePause, CirclePlay, KeyRound, Pencil, PlugZap, Plus, Trash2 } from "lucide-react";
import { useState } from "react";
import { base } from "../api/base";
import { api, call, must, type Schemas, versioned } from "../api/client";
import { useMay } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { useAddress } from "../ui/address";
import { Secret } from "../ui/copy";
import { EditForm, type Versioned } from "../ui/edit";
import { type Entered, Field, Form, Lines, Select } from "../ui/form";
import { List } from "../ui/list";
import { Facts, Sheet } from "../ui/sheet";
import { Empty, Loaded, Note } from "../ui/state";
import { exactly } from "../ui/time";
import { Delivery, Failure, failureOf } from "./delivery";
import { Receivers } from "./receivers";

type Webhook = Schemas["Webhook"];

export function Webhooks() {
	const address = useAddress();
	const may = useMay();
	const query = api.useQuery("get", "/api/v1/admin/webhooks", {}, { select: (all) => ({ ...all, total: all.webhooks.length, page: 1, per_page: 100, pages: 1 }) });
	const open = address.get("open");
	const close = () => address.set({ open: "" });
	const create = may("admin:cluster") && (
		<button type="button" className="primary" onClick={address.create}>
			<Plus aria-hidden />
			New webhook
		</button>
	);
	return (
		<>
			<List
				title="Webhooks"
				query={query}
				rows={(page) => page.webhooks}
				id={(hook) => hook.id}
				columns={[
					{
						name: "Name",
						cell: (hook) => (
							<span className="named">
								<span>
									<strong>{nameOf(hook)}</strong>
									<span className="narrow">{hook.title && hook.url}</span>
									<Failure of={hook} />
								</span>
							</span>
						),
					},
					{ name: "Address", wide: true, cell: (hook) => hook.url },
					{ name: "Events", wide: true, cell: (hook) => hook.events.join(", ") || "All" },
					{ name: "State", cell: (hook) => <Delivery of={hook} /> },
				]}
				action={create}
				empty={
					<Empty title="There are no webhooks yet">
						<p>A webhook tells another server what happens in Keystone, such as new people or failed sign-ins.</p>
						{create}
					</Empty>
				}
			/>
			<Receivers />
			{address.isCreating && may("admin:cluster") && <NewWebhook close={close} />}
			{open && <WebhookSheet key={open} id={open} close={close} />}
		</>
	);
}

const nameOf = (hook: Webhook) => hook.title || new URL(hook.url).host || hook.url;
const isSyslog = (hook: Webhook) => hook.url.startsWith("syslog");

// read returns what the form says about the webhook.
const read = (entered: Entered) => ({ url: entered.text("url"), title: entered.text("title"), events: entered.words("events") });

function Fields({ hook }: { hook?: Webhook }) {
	return (
		<>
			<Field label="Address" name="url" type="url" required defaultValue={hook?.url} placeholder="https://siem.example.com/keystone" hint="For a syslog server, enter an address such as syslog+tls://logs.example.com:6514 or syslog+tcp://10.0.0.5:514. Add ?framing=newline if the server expects one message per line." />
			<Field label="Name" name="title" defaultValue={hook?.title} />
			<Lines label="Events" name="events" values={hook?.events} placeholder="user.*" hint="One event type per line, such as “user.created”. Enter “user.*” for all types that begin with “user”. Leave this empty to send all events." />
		</>
	);
}

function NewWebhook({ close }: { close: () => void }) {
	const [made, setMade] = useState<Schemas["WebhookSecret"]>();
	const address = useAddress();
	return made ? (
		<Sheet
			title="Webhook created"
			close={close}
			footer={
				<div className="buttons">
					<button type="button" className="primary" onClick={() => address.set({ open: made.id }, true)}>
						Open {nameOf(made)}
					</button>
				</div>
			}
		>
			{isSyslog(made) ? <Note tone="good">From now on, Keystone sends its audit events to this syslog server.</Note> : <NewSecret secret={made.secret} />}
		</Sheet>
	) : (
		<Sheet title="New webhook" close={close}>
			<Form submit="Create webhook" cancel={close} done={setMade} send={(entered) => must(call.POST("/api/v1/admin/webhooks", { body: read(entered) }))}>
				<Fields />
			</Form>
		</Sheet>
	);
}

function NewSecret({ secret, children }: { secret: string; children?: string }) {
	return (
		<Note tone="good">
			<p>
				The receiver <a href={`${base}/docs/guide/reference/events.html#webhooks`}>checks signatures</a> with this secret. The secret is shown only now. {children}
			</p>
			<Secret text={secret} label="Secret" />
		</Note>
	);
}

const readWebhook = (id: string) => versioned(call.GET("/api/v1/admin/webhooks/{id}", { params: { path: { id } } }));

function WebhookSheet({ id, close }: { id: string; close: () => void }) {
	const path = { params: { path: { id } } };
	const query = api.useQuery("get", "/api/v1/admin/webhooks/{id}", path);
	const [editing, edit] = useState<Versioned<Webhook>>(); // as it was when somebody began
	const may = useMay();
	const hook = query.data;
	return (
		<Sheet
			title={hook ? nameOf(hook) : "Webhook"}
			close={close}
			footer={hook && !editing && may("admin:cluster") && <WebhookActions hook={hook} edit={async () => edit(await readWebhook(id))} close={close} />}
		>
			{editing ? (
				<EditForm
					start={editing}
					latest={() => readWebhook(id)}
					cancel={() => edit(undefined)}
					done={() => edit(undefined)}
					read={read}
					save={(body, version) => must(call.PATCH("/api/v1/admin/webhooks/{id}", { params: { path: { id }, header: { "If-Match": version } }, body }))}
				>
					{(hook) => <Fields hook={hook} />}
				</EditForm>
			) : (
				<Loaded query={query}>{(hook) => <Details hook={hook} />}</Loaded>
			)}
		</Sheet>
	);
}

function Details({ hook }: { hook: Webhook }) {
	const may = useMay();
	const failure = failureOf(hook);
	return (
		<>
			{failure && (
				<Note tone={hook.state === "active" ? "warn" : "bad"}>
					{failure.cause} {failure.remedy}
				</Note>
			)}
			<Facts
				facts={[
					["Address", hook.url],
					["Events", hook.events.length > 0 ? hook.events.join(", ") : "All"],
					["State", <Delivery key="state" of={hook} />],
					["Next to send", hook.sequence > 0 && `The events after number ${hook.sequence}`],
					["Created", exactly(hook.created_at)],
				]}
			/>
			{may("admin:cluster") && <Replay hook={hook} />}
		</>
	);
}

const hour = 3_600_000;

// Replay sends events again that a receiver has lost. That also resumes the webhook.
function Replay({ hook: { id, state } }: { hook: Webhook }) {
	return (
		<details>
			<summary>Send events again</summary>
			<Form
				submit={state === "active" ? "Send again" : "Resume and send again"}
				success="Keystone is now sending the events, in their original order."
				send={(entered) => must(call.POST("/api/v1/admin/webhooks/{id}/replay", { params: { path: { id } }, body: { from: new Date(Date.now() - entered.number("hours") * hour).toISOString() } }))}
			>
				<Select
					label="Time range"
					name="hours"
					options={[
						["1", "The last hour"],
						["24", "The last 24 hours"],
						["168", "The last 7 days"],
					]}
				/>
			</Form>
		</details>
	);
}

function WebhookActions({ hook, edit, close }: { hook: Webhook; edit: () => Promise<void>; close: () => void }) {
	const path = { params: { path: { id: hook.id } } };
	const active = hook.state === "active";
	const actions: (Action | false)[] = [
		{
			label: "Edit",
			icon: Pencil,
			run: async () => {
				await edit();
				return null;
			},
		},
		{
			label: "Send a test",
			icon: PlugZap,
			run: async () => {
				const { works, problem } = await must(call.POST("/api/v1/admin/webhooks/{id}/test", path));
				return works ? <Note tone="good">The receiver accepted the test event.</Note> : <Note tone="bad">The receiver did not accept the test event: {problem}</Note>;
			},
		},
		{
			label: active ? "Pause" : "Resume",
			icon: active ? CirclePause : CirclePlay,
			run: async () => {
				await must(call.PATCH("/api/v1/admin/webhooks/{id}", { ...path, body: { enabled: !active } }));
				return active ? <Note>Paused. Events are kept for a week.</Note> : <Note tone="good">Resumed. Keystone now sends the waiting events, and then new ones.</Note>;
			},
		},
		!isSyslog(hook) && {
			label: "New secret",
			icon: KeyRound,
			question: "Create a new secret? For 24 hours, requests are also signed with the old secret, so that you have time to update the receiver.",
			run: async () => {
				const { secret, ended } = await must(call.POST("/api/v1/admin/webhooks/{id}/rotate-key", path));
				const kept = ended ? `${ended.join(" ")} The secret that you have just replaced` : "The old secret";
				return <NewSecret secret={secret}>{`${kept} works for another 24 hours.`}</NewSecret>;
			},
		},
		{
			label: "Delete",
			icon: Trash2,
			danger: true,
			question: `Delete ${nameOf(hook)}? Keystone will stop sending events to its address.`,
			run: async () => {
				await must(call.DELETE("/api/v1/admin/webhooks/{id}", path));
				close();
				return null;
			},
		},
	];
	return <Actions actions={actions} />;
}
