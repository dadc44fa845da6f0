import { api } from "../api/client";
import { useMay } from "../api/may";
import { Authority } from "../clients/protocolvalues";
import { Authorities } from "../settings/infrastructure";
import { Card } from "../ui/page";
import { AppCertificates } from "./appcertificates";

export function Certificates() {
	const listeners = api.useQuery("get", "/api/v1/admin/listeners", {}, { enabled: useMay()("read:clients") }).data;
	return (
		<>
			<header className="title">
				<h1>Certificates</h1>
			</header>
			{listeners?.https_ca_certificate && <AppCertificates root={listeners.https_ca_certificate} />}
			<Authorities />
			{listeners?.ca_certificate && (
				<Card title="Certificate authority for LDAP and RADIUS" narrow>
					<p className="quiet">Applications and devices must trust this authority to connect to Keystone.</p>
					<Authority listeners={listeners} />
				</Card>
			)}
		</>
	);
}
