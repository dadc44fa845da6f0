import { api } from "../api/client";
import { useMay } from "../api/may";
import type { User } from "./user";

// useLinuxHosts tells whether Linux hosts may be set up. It says yes if it can't see all applications.
export function useLinuxHosts(user: User): boolean {
	const possible = Boolean(user.posix_name); // nobody has such a name before the first LDAP application exists
	const mayLook = useMay()("read:clients");
	const { data, isError } = api.useQuery("get", "/api/v1/admin/clients", { params: { query: { client_type: "confidential", per_page: 100 } } }, { enabled: possible && mayLook, staleTime: 60_000 });
	return possible && (data ? data.pages > 1 || data.clients.some((client) => client.linux) : !mayLook || isError);
}
