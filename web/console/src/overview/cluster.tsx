import { CircleCheck, TriangleAlert } from "lucide-react";
import { useEffect, useState } from "react";
import { Link } from "wouter";
import { api, type Schemas } from "../api/client";
import { Badge, Loaded } from "../ui/state";
import { Spark } from "../ui/spark";
import { bytes, count } from "../ui/time";

type Cluster = Schemas["Cluster"];
type Node = Schemas["Node"];

const voters = (cluster: Cluster) => cluster.nodes.filter((node) => node.role !== "nonvoter");

// verdict says in one sentence how the cluster is.
export function verdict(cluster: Cluster): { good: boolean; text: string } {
	const all = voters(cluster);
	const gone = all.filter((node) => node.state !== "alive").map((node) => `“${node.name}”`);
	const spare = Math.floor((all.length - 1) / 2) - gone.length;
	const troubled = cluster.nodes.find((node) => node.trouble);
	const names = new Intl.ListFormat("en").format(gone);
	const answer = gone.length === 1 ? `The node ${names} is not responding` : `The nodes ${names} are not responding`;
	if (cluster.stale || spare < 0) {
		return { good: false, text: `Keystone can't save changes, because a majority of the nodes can't be reached${gone.length > 0 ? `. ${answer}` : ""}` };
	}
	if (cluster.read_only) {
		return { good: false, text: "Keystone can't save changes, because the disks are full" };
	}
	if (gone.length > 0) {
		return { good: false, text: spare > 0 ? `${answer}. The cluster keeps working even if ${spare} more ${spare === 1 ? "node fails" : "nodes fail"}` : `${answer}. If one more node fails, the cluster stops` };
	}
	if (troubled) {
		return { good: false, text: `Node “${troubled.name}”: ${troubled.trouble}` };
	}
	return { good: true, text: spare > 0 ? `All ${all.length} nodes are running, and the cluster keeps working if ${spare} ${spare === 1 ? "node fails" : "nodes fail"}` : all.length === 1 ? "Keystone is running on one node" : "Both nodes are running. Add a third node, so that the cluster keeps working if one node fails" };
}

const roles: Record<string, string> = { leader: "Leader", follower: "Follower", candidate: "Candidate", nonvoter: "Standby", forming: "Starting", "": "Unknown" };

export function Role({ node }: { node: Node }) {
	if (node.state !== "alive") {
		return <Badge tone="bad">{node.state === "dead" ? "Not responding" : "Unknown"}</Badge>;
	}
	return <Badge tone={node.role === "leader" ? "accent" : "plain"}>{roles[node.role]}</Badge>;
}

export const useCluster = () => api.useQuery("get", "/api/v1/admin/cluster", {}, { refetchInterval: 5000 });

// ClusterCard shows how the nodes are. With replication, it also shows their roles, logs and leases, which only operators need.
export function ClusterCard({ title = "Cluster", replication = false }: { title?: string; replication?: boolean }) {
	const query = useCluster();
	return (
		<section className="card cluster" aria-labelledby="cluster">
			<Loaded query={query} size="15.75rem">
				{(cluster) => <Nodes title={title} replication={replication} cluster={cluster} at={query.dataUpdatedAt} old={query.isError || query.failureCount > 0} />}
			</Loaded>
		</section>
	);
}

function Nodes({ title, replication, cluster, at, old }: { title: string; replication: boolean; cluster: Cluster; at: number; old: boolean }) {
	const { good, text } = verdict(cluster);
	const index = Math.max(...cluster.nodes.map((node) => node.applied_index));
	const rates = useRates(index, at);
	const Sign = good ? CircleCheck : TriangleAlert;
	const agree = cluster.nodes.filter((node) => node.state === "alive" && node.agrees !== false).length;
	const differs = cluster.nodes.find((node) => node.agrees === false);
	return (
		<>
			<header>
				<div>
					<h2 id="cluster">{title}</h2>
					<p className={`verdict ${good ? "good" : "warn"}`} role="status">
						<Sign aria-hidden />
						{text}
					</p>
				</div>
				{replication && rates.length > 1 && (
					<p className="rate">
						<Spark values={rates} />
						<span>
							<strong>{rates.at(-1)!.toLocaleString("en", { maximumFractionDigits: 1 })}</strong> changes a second
						</span>
					</p>
				)}
			</header>
			<ul className="nodes">
				{cluster.nodes.map((node) => (
					<li key={node.id} className={node.state !== "alive" ? "gone" : replication ? node.role : undefined}>
						<h3>{node.name}</h3>
						{replication || node.state !== "alive" ? <Role node={node} /> : <Badge tone="good">Running</Badge>}
						<dl>
							{replication && <Fact name="Log" value={node.state !== "alive" ? "–" : node.lag > 0 ? `${count.format(node.lag)} behind` : "up to date"} />}
							{replication && <Fact name="Lease" value={node.state !== "alive" ? "–" : node.has_lease ? "held" : "none"} />}
							<Fact name="Free disk" value={node.disk_free_bytes > 0 ? bytes(node.disk_free_bytes) : "–"} wide />
							<Fact name="Address" value={node.http || node.address} wide />
						</dl>
					</li>
				))}
			</ul>
			<footer>
				{replication ? <span>Term {count.format(cluster.term)}</span> : <Link href="/cluster">Details</Link>}
				<span className={differs ? "wrong" : undefined}>
					{differs
						? `The node “${differs.name}” has different data than the other nodes. Remove that node from the cluster, and then add it again`
						: replication && `${agree} ${agree === 1 ? "node has" : "nodes have"} the same data, compared at Raft log entry ${count.format(index)}`}
				</span>
				<span>{old || cluster.stale ? "This display may be out of date" : "Live"}</span>
			</footer>
		</>
	);
}

function Fact({ name, value, wide }: { name: string; value: string; wide?: boolean }) {
	return (
		<div className={wide ? "wide" : undefined}>
			<dt>{name}</dt>
			<dd>{value}</dd>
		</div>
	);
}

const kept = 40;

// useRates remembers how many log entries were added a second, between one answer and the next.
function useRates(index: number, at: number): number[] {
	const [seen, setSeen] = useState<{ index: number; at: number; rates: number[] }>({ index, at, rates: [] });
	useEffect(() => {
		setSeen((before) => {
			const seconds = (at - before.at) / 1000;
			if (seconds <= 0) {
				return before;
			}
			return { index, at, rates: [...before.rates, Math.max(0, index - before.index) / seconds].slice(-kept) };
		});
	}, [index, at]);
	return seen.rates;
}
