import type { Schemas } from "../api/client";
import { Note } from "../ui/state";

/** The RADIUS devices that may still have somebody connected whose access has ended. */
export function UnconfirmedDevices({ devices }: { devices?: Schemas["UnconfirmedDevice"][] | null }) {
	if (!devices?.length) return null;
	return (
		<Note tone="warn">
			<p>These RADIUS devices have not confirmed that they disconnected the person. End the person's connections on the devices yourself.</p>
			<ul>
				{devices.map(({ client_id, address, station, reason }) => (
					<li key={[client_id, address, station, reason].join()}>{`${[client_id, address, station].filter(Boolean).join(" · ") || "Unknown device"}: ${reason}`}</li>
				))}
			</ul>
		</Note>
	);
}

/** The applications that may keep their own session after a lock-down. */
export function UnconfirmedApplications({ applications }: { applications?: Schemas["UnconfirmedApplication"][] | null }) {
	if (!applications?.length) return null;
	return (
		<Note tone="warn">
			<p>These applications have not confirmed a logout, and may keep their own sessions. End the sessions there yourself.</p>
			<ul>
				{applications.map(({ client_id, reason }) => (
					<li key={client_id}>{`${client_id}: ${reason}`}</li>
				))}
			</ul>
		</Note>
	);
}
