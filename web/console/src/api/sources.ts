import type { Source } from "../ui/picker";
import { api, call, must } from "./client";
import { useMay } from "./may";

const byName = (search?: string) => ({ params: { query: { search, sort: "name,asc" as const, per_page: 30 } } });
const named = ({ name, description }: { name: string; description: string }) => ({ value: name, about: description });

export const roleSource: Source = {
	name: "roles",
	scope: "read:roles",
	async find(search) {
		const { roles, total } = await must(call.GET("/api/v1/admin/roles", byName(search)));
		return { options: roles.map(named), total };
	},
};

export const scopeSource: Source = {
	name: "scopes",
	scope: "read:scopes",
	async find(search) {
		const { scopes, total } = await must(call.GET("/api/v1/admin/scopes", byName(search)));
		return { options: scopes.map(named), total };
	},
};

const scopesOfRoles: Source = {
	name: "scopes",
	key: "scopes of roles",
	scope: "read:roles",
	async find(search = "") {
		const { roles } = await must(call.GET("/api/v1/admin/roles", { params: { query: { per_page: 100 } } }));
		const names = [...new Set(roles.flatMap(({ scopes }) => scopes))].filter((name) => name.includes(search)).toSorted();
		return { options: names.slice(0, 30).map((value) => ({ value })), total: names.length };
	},
};

// useScopeSource also has suggestions for an auditor, who may read roles but not scopes.
export const useScopeSource = () => (useMay()(scopeSource.scope) ? scopeSource : scopesOfRoles);

export const groupSource: Source = {
	name: "groups",
	scope: "read:roles",
	async find(search) {
		const { groups, total } = await must(call.GET("/api/v1/admin/groups", byName(search)));
		return { options: groups.map(named), total };
	},
};

export const providerSource: Source = {
	name: "identity providers",
	scope: "read:cluster",
	async find(search) {
		const { providers, total } = await must(call.GET("/api/v1/admin/providers", byName(search)));
		return { options: providers.map(({ name, title }) => ({ value: name, label: title })), total };
	},
};

export const organizationSource: Source = {
	name: "organizations",
	scope: "read:users",
	async find(search) {
		const { organizations, total } = await must(call.GET("/api/v1/admin/organizations", byName(search)));
		return { options: organizations.map(({ name, title }) => ({ value: name, label: title || undefined })), total };
	},
};

// useHasOrganizations lets screens leave out their fields for organizations in a cluster that has none.
export function useHasOrganizations(): boolean {
	const query = api.useQuery("get", "/api/v1/admin/organizations", { params: { query: { per_page: 1 } } }, { enabled: useMay()("read:users"), staleTime: 60_000 });
	return Boolean(query.data?.total);
}

const peopleSource = (withFed: boolean, organization?: string): Source => ({
	name: "people",
	key: JSON.stringify(["people", withFed, organization]),
	scope: "read:users",
	async find(search) {
		const { users, total } = await must(call.GET("/api/v1/admin/users", { params: { query: { search, organization, sort: "username,asc", per_page: 30 } } }));
		const options = users.filter((user) => withFed || !user.fed).map((user) => ({ value: user.username, label: user.full_name ? `${user.full_name} (${user.username})` : undefined }));
		return { options, total: total - users.length + options.length };
	},
});

export const userSource = peopleSource(true);

// localUserSource leaves out those whom a site cannot change.
export const localUserSource = peopleSource(false);

export const organizationPeopleSource = (organization: string) => peopleSource(true, organization);

export const clientSource: Source = {
	name: "applications",
	scope: "read:clients",
	async find(search) {
		const { clients, total } = await must(call.GET("/api/v1/admin/clients", byName(search)));
		return { options: clients.map((client) => ({ value: client.client_id, label: client.name })), total };
	},
};
