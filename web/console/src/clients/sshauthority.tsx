import { RefreshCw } from "lucide-react";
import { api, call, must } from "../api/client";
import { useMay } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Snippet } from "../ui/copy";
import { Loaded, Note } from "../ui/state";

const replaceSSHAuthority: Action = {
	label: "Replace the SSH authority",
	icon: RefreshCw,
	danger: true,
	question: "Create a new SSH certificate authority? Do this only if the current authority's key may have been stolen. Creating a new authority revokes all SSH certificates, for every group of hosts.",
	run: async () => {
		await must(call.POST("/api/v1/admin/ssh-authority/replace"));
		return <Note tone="good">The SSH authority is replaced. Install its new public key on every host that doesn't fetch the key automatically.</Note>;
	},
};

// SSHAuthority signs the certificates for all groups of Linux hosts.
export function SSHAuthority() {
	const query = api.useQuery("get", "/api/v1/admin/ssh-authority");
	const may = useMay();
	return (
		<Loaded query={query} size="4rem">
			{({ public_key }) => (
				<>
					<Snippet label="Public key of the SSH authority" text={public_key} />
					<Actions actions={[may("admin:keys") && replaceSSHAuthority]} />
				</>
			)}
		</Loaded>
	);
}
