import { Link } from "wouter";
import { base } from "../api/base";
import { api } from "../api/client";
import { Empty, Loaded } from "../ui/state";
import { Delivery, Failure } from "./delivery";

// Receivers are services that manage their streams themselves, by the Shared Signals Framework.
export function Receivers() {
	const query = api.useQuery("get", "/api/v1/admin/receivers", {});
	return (
		<section className="card" aria-labelledby="receivers">
			<header>
				<h2 id="receivers">Shared Signals</h2>
				<a href={`${base}/docs/guide/reference/events.html#shared-signals`}>Connect a service</a>
			</header>
			<Loaded query={query} size="4rem">
				{({ receivers }) =>
					receivers.length > 0 ? (
						<ul className="items">
							{receivers.map((receiver) => (
								<li key={receiver.client_id}>
									<span>
										<Link href={`/clients?open=${encodeURIComponent(receiver.client_id)}`}>{receiver.client_name || receiver.client_id}</Link>{" "}
										<span className="quiet">{receiver.url || "polls for events"}</span>
										<Failure of={receiver} />
									</span>
									<Delivery of={receiver} />
								</li>
							))}
						</ul>
					) : (
						<Empty title="No service is connected">
							<p>When a person is signed out or disabled in Keystone, services that support Shared Signals sign that person out too.</p>
						</Empty>
					)
				}
			</Loaded>
		</section>
	);
}
