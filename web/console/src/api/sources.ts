import type { Source } from "../ui/picker";
import { call, must } from "./client";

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

export const groupSource: Source = {
	name: "groups",
	scope: "read:roles",
	async find(search) {
		const { groups, total } = await must(call.GET("/api/v1/admin/groups", byName(search)));
		return { options: groups.map(named), total };
	},
};

const peopleSource = (withFed: boolean): Source => ({
	name: "people",
	key: withFed ? undefined : "local people",
	scope: "read:users",
	async find(search) {
		const { users, total } = await must(call.GET("/api/v1/admin/users", { params: { query: { search, sort: "username,asc", per_page: 30 } } }));
		const options = users.filter((user) => withFed || !user.fed).map((user) => ({ value: user.username, label: user.full_name ? `${user.full_name} (${user.username})` : undefined }));
		return { options, total: total - users.length + options.length };
	},
});

export const userSource = peopleSource(true);

// localUserSource leaves out those whom a site cannot change.
export const localUserSource = peopleSource(false);

export const clientSource: Source = {
	name: "applications",
	scope: "read:clients",
	async find(search) {
		const { clients, total } = await must(call.GET("/api/v1/admin/clients", byName(search)));
		return { options: clients.map((client) => ({ value: client.client_id, label: client.name })), total };
	},
};
