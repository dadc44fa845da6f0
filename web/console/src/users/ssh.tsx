import { Ban, Trash2 } from "lucide-react";
import { api, call, must, type Schemas } from "../api/client";
import { allows } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Select } from "../ui/form";
import { Card } from "../ui/page";
import { Loaded, Receipt } from "../ui/state";
import { Time, exactly } from "../ui/time";
import { useLinuxHosts } from "./linuxhosts";

const removeKey = (id: string, keys: Schemas["SSHKey"][]): Action => ({
	label: "Remove an SSH key",
	icon: Trash2,
	danger: true,
	question: "Remove an SSH key? Hosts stop accepting it when their cache expires. Open SSH sessions continue.",
	fields: <Select label="Key" name="key" options={keys.map((key) => [key.id, `${key.name} (${key.fingerprint})`])} />,
	run: async (entered) => {
		const { effective } = await must(call.DELETE("/api/v1/admin/users/{id}/ssh-keys/{key_id}", { params: { path: { id, key_id: entered.text("key") } } }));
		return <Receipt effective={effective}>The SSH key is removed.</Receipt>;
	},
});

const revokeCertificate = (id: string, certificates: Schemas["SSHCertificate"][]): Action => ({
	label: "Revoke a certificate",
	icon: Ban,
	danger: true,
	question: "Revoke an SSH certificate? Each host will refuse the certificate as soon as it next downloads the list of revoked certificates. SSH sessions that are already open are not ended.",
	fields: <Select label="Certificate" name="certificate" options={certificates.map((one) => [one.id, `Serial ${one.serial} for ${one.client_id}, issued ${exactly(one.created_at)}`])} />,
	run: async (entered) => {
		const path = { id, certificate_id: entered.text("certificate") };
		const { effective } = await must(call.DELETE("/api/v1/admin/users/{id}/ssh-certificates/{certificate_id}", { params: { path } }));
		return <Receipt effective={effective}>The certificate is on the revocation list.</Receipt>;
	},
});

// SSHCredentials are the keys and certificates with which a person logs in to Linux hosts.
export function SSHCredentials({ user }: { user: Schemas["User"] }) {
	const query = api.useQuery("get", "/api/v1/admin/users/{id}/ssh-keys", { params: { path: { id: user.id } } });
	const mayEnd = allows(user, "revoke_user_key");
	const hasHosts = useLinuxHosts(user);
	if (!hasHosts && !query.data?.keys.length && !query.data?.certificates.length) {
		return null;
	}
	return (
		<Card title="SSH keys and certificates">
			<Loaded query={query} size="2.5rem">
				{({ keys, certificates }) => (
					<>
						{keys.length + certificates.length > 0 ? (
							<ul className="lines">
								{keys.map((key) => (
									<li key={key.id}>
										<span>
											<bdi>{key.name}</bdi>{" "}
											<span className="quiet" style={{ overflowWrap: "anywhere" }}>
												{[key.suspended && "suspended (the account needs a second factor, but this key was added without one)", key.fed && "from the main cluster", key.fingerprint].filter(Boolean).join(" · ")}
											</span>
										</span>
										<Time at={key.created_at} empty="" />
									</li>
								))}
								{certificates.map((one) => (
									<li key={one.id}>
										<span>
											Certificate for {one.client_id} <span className="quiet">{`serial ${one.serial} · until ${exactly(one.expires_at)}`}</span>
										</span>
										<Time at={one.created_at} empty="" />
									</li>
								))}
							</ul>
						) : (
							<p className="quiet">None. People add keys on their account page, or run “keystone ssh login” to get a certificate.</p>
						)}
						<Actions actions={[mayEnd && keys.length > 0 && removeKey(user.id, keys), mayEnd && certificates.length > 0 && revokeCertificate(user.id, certificates)]} />
					</>
				)}
			</Loaded>
		</Card>
	);
}
