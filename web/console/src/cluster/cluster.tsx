import { ArrowDownToLine, ArrowUpToLine, Check, Crown, ShieldX, Unplug } from "lucide-react";
import { call, must, type Schemas } from "../api/client";
import { useMay } from "../api/may";
import { ClusterCard, Role, useCluster } from "../overview/cluster";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Snippet } from "../ui/copy";
import { Field } from "../ui/form";
import { Facts } from "../ui/sheet";
import { Loaded, Note, Receipt } from "../ui/state";
import { Time, bytes, count, exactly } from "../ui/time";
import { Compaction } from "./compaction";
import { UnconfirmedDate } from "./date";
import { ReplaceKeys } from "./replacekeys";

type Cluster = Schemas["Cluster"];
type Node = Schemas["Node"];

export function ClusterScreen() {
	const may = useMay();
	const query = useCluster();
	return (
		<>
			<header className="title">
				<h1>Nodes</h1>
			</header>
			<ClusterCard />
			<Loaded query={query}>
				{(cluster) => (
					<>
						{cluster.held && <HeldUpgrade />}
						{cluster.unconfirmed_date?.long && <UnconfirmedDate gap={cluster.unconfirmed_date} />}
						<div className="columns">
							{cluster.nodes.map((node) => (
								<NodeCard key={node.id} node={node} cluster={cluster} />
							))}
						</div>
						<section className="card" aria-labelledby="join">
							<header>
								<h2 id="join">Add a node</h2>
							</header>
							<div className="body stack">
								<p>Run this command on any node. It prints a second command, which you run on the new machine. The second command contains a secret, so the console does not show it.</p>
								<Snippet label="On a node" text="keystone cluster join-command" />
							</div>
						</section>
						<Compaction nodes={cluster.nodes} />
						{may("admin:cluster") && <RevokeAll cluster={cluster} />}
						{may("admin:cluster") && <ReplaceKeys />}
					</>
				)}
			</Loaded>
		</>
	);
}

function NodeCard({ node, cluster }: { node: Node; cluster: Cluster }) {
	const may = useMay();
	return (
		<section className="card" aria-labelledby={`node-${node.name}`}>
			<header>
				<h2 id={`node-${node.name}`}>{node.name}</h2>
				<Role node={node} />
			</header>
			<div className="body stack">
				{node.trouble && <Note tone="warn">{node.trouble}</Note>}
				{node.lost_changes && <Note tone="warn">A machine was rolled back, so the cluster may have lost changes that this node had. Keep {node.lost_changes.join(", ")} in its data folder.</Note>}
				{damagedCopiesOf(node).length > 0 && <Note tone="warn">This node found damaged data. Check the node's disk. The node has moved the damaged files to {damagedCopiesOf(node).join(", ")} in its data folder. Wait until all nodes are ready, and then delete the damaged files.</Note>}
				<Facts
					facts={[
						["API", node.http],
						["Cluster port", node.address],
						["Version", node.version],
						["Upgrade held at", !!node.hold_commands && `command version ${node.hold_commands}`],
						["Started", node.started_at && <Time key="started" at={node.started_at} />],
						["No answer since", node.down_since && exactly(node.down_since)],
						["Up to date", node.state === "alive" && (node.has_lease ? "Yes" : "Not confirmed. Until the leader confirms that this node is up to date, the node may refuse requests, such as token checks")],
						["Clock", clockOf(node, cluster)],
						["Time correction", node.local_time?.slowdown && `${(node.local_time.slowdown.ahead_ms / 1000).toFixed(1)} s ahead, right in ${count.format(Math.ceil(node.local_time.slowdown.remaining_seconds / 60))} min`],
						["Shared address", node.shared_address && (node.shared_address.problem ?? (node.shared_address.held ? node.shared_address.address : "Standing by"))],
						["Free disk", node.disk_free_bytes > 0 && bytes(node.disk_free_bytes)],
						["Log", node.state === "alive" && `entry ${count.format(node.applied_index)}${node.lag > 0 ? `, ${count.format(node.lag)} behind` : ""}`],
						["Stored data", cluster.nodes.length > 1 && node.agrees !== null && (node.agrees ? "the same as on the other nodes" : "differs from the other nodes")],
						["Ignored node settings", node.other_settings?.join(", ")],
						["Services that cache token checks", !!node.callers && count.format(node.callers)],
						["Services that were slow to drop a revoked token from their cache", node.slow_callers?.map((slow) => `${slow.caller} (${slow.client_id})`).join(", ")],
					]}
				/>
				{may("admin:cluster") && !cluster.stale && node.role !== "leader" && <Actions actions={actionsOf(node)} />}
			</div>
		</section>
	);
}

function clockOf(node: Node, cluster: Cluster) {
	if (!node.clock) return false;
	const seconds = (node.clock_offset_ms ?? 0) / 1000;
	const compared = cluster.nodes.filter((other) => other.clock).length > 1;
	if (!compared) return exactly(node.clock);
	if (Math.abs(seconds) < 0.01) return "In step with the cluster";
	const direction = seconds > 0 ? "ahead" : "behind";
	return Math.abs(seconds) < 120 ? `${Math.abs(seconds).toFixed(2)} seconds ${direction}` : `Far ${direction}: ${exactly(node.clock)}`;
}

function actionsOf(node: Node): Action[] {
	const path = { params: { path: { id: node.name } } };
	const all: (Action | false)[] = [
		node.state === "alive" &&
			node.role === "follower" && {
				label: "Make leader",
				icon: Crown,
				question: `Make the node “${node.name}” the leader? Changes are delayed for a moment. Nothing is lost.`,
				run: async () => {
					const { leader } = await must(call.POST("/api/v1/admin/cluster/transfer", { body: { to: node.name } }));
					return <Note tone="good">The node “{leader}” is now the leader.</Note>;
				},
			},
		node.role === "nonvoter" && {
			label: "Promote to voter",
			icon: ArrowUpToLine,
			question: `Promote the node “${node.name}” to a voter? It then counts toward the majority.`,
			run: async () => {
				await must(call.POST("/api/v1/admin/cluster/nodes/{id}/promote", path));
				return <Note tone="good">The node “{node.name}” is now a voter.</Note>;
			},
		},
		node.role === "follower" && {
			label: "Demote to non-voter",
			icon: ArrowDownToLine,
			question: `Demote the node “${node.name}” to a non-voter? The node then no longer counts toward the majority. It still answers requests and stores all of the cluster's secrets.`,
			run: async () => {
				await must(call.POST("/api/v1/admin/cluster/nodes/{id}/demote", path));
				return <Note tone="good">The node “{node.name}” no longer votes.</Note>;
			},
		},
		node.role !== "leader" && {
			label: "Remove",
			icon: Unplug,
			danger: true,
			question: `Remove the node “${node.name}” from the cluster? It can rejoin only with an empty data folder.`,
			run: async () => {
				await must(call.DELETE("/api/v1/admin/cluster/nodes/{id}", path));
				return null;
			},
		},
	];
	return all.filter((action) => action !== false);
}

function HeldUpgrade() {
	const may = useMay();
	const finish: Action = {
		label: "Finish the upgrade",
		icon: Check,
		danger: true,
		question: "Finish the upgrade? After this, the previous release can no longer open the data.",
		run: async () => {
			await must(call.POST("/api/v1/admin/cluster/finish-upgrade"));
			return <Note tone="good">The upgrade is finished. The cluster now uses the new release's features.</Note>;
		},
	};
	return (
		<section className="card" aria-labelledby="held">
			<header>
				<h2 id="held">The upgrade is not finished yet</h2>
			</header>
			<div className="body stack">
				<p>Until you finish the upgrade, the new release's features are not active, and you can still go back to the previous release.</p>
				{may("admin:cluster") && <Actions actions={[finish]} />}
			</div>
		</section>
	);
}

function RevokeAll({ cluster }: { cluster: Cluster }) {
	return (
		<section className="card" aria-labelledby="epoch">
			<header>
				<h2 id="epoch">Revoke everything</h2>
			</header>
			<div className="body stack">
				<p>
					This action ends every session, revokes every token and replaces the signing keys. Everybody has to sign in again, including you. Use this if tokens
					were stolen, and you don't know whose. If a machine was stolen, replace all keys instead.
				</p>
				{cluster.epoch && (
					<p className="quiet">
						This action was last used on {exactly(cluster.epoch.raised_at)}. Reason: {cluster.epoch.reason}
					</p>
				)}
				<Actions
					actions={[
						{
							label: "Revoke everything",
							icon: ShieldX,
							danger: true,
							question: "Sign everybody out and revoke every token?",
							fields: <Field label="Reason" name="reason" required defaultValue="Revoked in the console" autoFocus />,
							run: async (entered) => {
								const { effective } = await must(call.POST("/api/v1/admin/cluster/epoch", { body: { reason: entered.text("reason") } }));
								return <Receipt effective={effective}>Keystone has ended all sessions and revoked all tokens.</Receipt>;
							},
						},
					]}
				/>
			</div>
		</section>
	);
}

const damagedCopiesOf = (node: Schemas["Node"]) => node.damaged_copies?.filter((name) => !node.lost_changes?.includes(name)) ?? [];
