import { RefreshCw } from "lucide-react";
import { api, call, must } from "../api/client";
import { useMay } from "../api/may";
import { Actions } from "../ui/actions";
import { Field } from "../ui/form";
import { Card } from "../ui/page";
import { Loaded, Note } from "../ui/state";
import { exactly } from "../ui/time";

export function SAMLCertificates() {
	const may = useMay();
	const query = api.useQuery("get", "/api/v1/admin/saml", {});
	return (
		<Card title="SAML certificate">
			<Loaded query={query} size="2.5rem">
				{({ certificates }) => (
					<ul className="lines">
						{certificates.map(({ fingerprint, status, sign_from: from, expires_at: until }) => (
							<li key={fingerprint}>
								<span>
									{status === "signing" ? "In use since" : "Will be used from"} {exactly(from)}, expires {exactly(until)}
									<br />
									<span className="quiet">{fingerprint}</span>
								</span>
							</li>
						))}
					</ul>
				)}
			</Loaded>
			<Actions
				actions={[
					may("admin:keys") && {
						label: "Publish a new certificate",
						icon: RefreshCw,
						question: "Keystone creates the next certificate and publishes it in the SAML metadata. Make sure that every SAML application has the next certificate before Keystone starts signing with that certificate.",
						fields: <Field label="When to start signing with the new certificate" name="sign_from" type="datetime-local" hint="Leave this empty to start in 30 days." autoFocus />,
						run: async (entered) => {
							await must(call.POST("/api/v1/admin/saml/rotate", { body: { sign_from: entered.time("sign_from") } }));
							return <Note tone="good">Keystone's SAML metadata now includes the next certificate.</Note>;
						},
					},
				]}
			/>
		</Card>
	);
}
