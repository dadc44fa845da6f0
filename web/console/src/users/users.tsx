import { UserPlus } from "lucide-react";
import { Link } from "wouter";
import { api, call, must } from "../api/client";
import { useMay } from "../api/may";
import { groupSource, organizationSource, roleSource, useHasOrganizations } from "../api/sources";
import { MarkedName } from "../sites/origin";
import { useAddress } from "../ui/address";
import { Face } from "../ui/face";
import { type Column, List } from "../ui/list";
import { Badges, Empty } from "../ui/state";
import { Time } from "../ui/time";
import { bulkActions } from "./actions";
import { ExportPeople } from "./export";
import { NewUser } from "./new";
import { UserPage } from "./page";
import { NewRobot } from "./robot";
import { State } from "./state";
import { type User, nameOf } from "./user";

const states: Record<string, object> = {
	active: { has_access: true },
	"no-access": { has_access: false },
	suspended: { is_suspended: true },
	disabled: { is_active: false },
	locked: { is_locked: true },
	unconfirmed: { is_verified: false },
	invited: { is_invited: true },
	outsider: { is_outsider: true },
	robot: { is_robot: true },
	person: { is_robot: false },
	"no-password": { has_password: false },
	"no-second-factor": { has_second_factor: false },
};

const columns: Column<User>[] = [
	{
		name: "Name",
		sort: "name",
		cell: (user) => (
			<span className="named">
				<Face name={nameOf(user)} />
				<span>
					<MarkedName name={nameOf(user)} of={user} />
					<span className="narrow">{user.is_robot ? "Robot" : user.email || user.username}</span>
				</span>
			</span>
		),
	},
	{ name: "Email", sort: "email", wide: true, cell: (user) => (user.is_robot ? <span className="quiet">Robot</span> : user.email) },
	{ name: "Groups", wide: true, cell: (user) => <Badges names={user.groups} /> },
	{ name: "Roles", wide: true, cell: (user) => <Badges names={user.roles} /> },
	{ name: "Signed in", sort: "last_login", wide: true, cell: (user) => <Time at={user.last_login} /> },
	{ name: "State", cell: (user) => <State user={user} /> },
];

export function Users() {
	const address = useAddress();
	const open = address.get("open");
	const close = () => address.set({ open: "", tab: "" });
	return open ? <UserPage key={open} id={open} close={close} /> : <UserList close={close} />;
}

function UserList({ close }: { close: () => void }) {
	const address = useAddress();
	const may = useMay();
	const hasOrganizations = useHasOrganizations();
	const wanted = {
		search: address.get("search") || undefined,
		role: address.get("role") || undefined,
		group: address.get("group") || undefined,
		organization: address.get("organization") || undefined,
		...states[address.get("state")],
		sort: (address.get("sort") || "created_at,desc") as "created_at,desc",
		page: Number(address.get("page")) || 1,
		per_page: 20,
	};
	const query = api.useQuery("get", "/api/v1/admin/users", { params: { query: wanted } }, { placeholderData: (before) => before });
	const readPage = (paging: object) => must(call.GET("/api/v1/admin/users", { params: { query: { ...wanted, ...paging } } }));
	const create = may("write:users") && (
		<button type="button" className="primary" onClick={address.create}>
			<UserPlus aria-hidden />
			New person
		</button>
	);
	return (
		<>
			<List
				title="People"
				search="Name or email"
				filters={[
					{
						name: "state",
						label: "Any state",
						options: [
							["active", "Active"],
							["no-access", "No access"],
							["suspended", "Suspended"],
							["disabled", "Disabled"],
							["locked", "Locked"],
							["unconfirmed", "Email not confirmed"],
							["invited", "Invited"],
							["outsider", "Outsiders"],
							["robot", "Robots"],
							["person", "Not robots"],
							["no-password", "No password"],
							["no-second-factor", "No second factor"],
						],
					},
					{ name: "group", label: "Any group", options: groupSource },
					{ name: "role", label: "Any role", options: roleSource },
					...(hasOrganizations || wanted.organization ? [{ name: "organization", label: "Any organization", options: organizationSource }] : []),
				]}
				query={query}
				rows={(page) => page.users}
				id={(user) => user.id}
				columns={columns}
				action={
					<div className="buttons">
						<ExportPeople read={readPage} total={query.data?.total ?? 0} />
						{may("admin:import") && (
							<Link className="button" href="/imports">
								Import a file
							</Link>
						)}
						{may("admin:users") && (
							<button type="button" onClick={() => address.set({ new: "robot" })}>
								New robot
							</button>
						)}
						{create}
					</div>
				}
				bulk={(may("admin:users") || may("support:users")) && { read: readPage, name: nameOf, actions: bulkActions }}
				empty={<Empty title="There are no people yet">{create}</Empty>}
			/>
			{address.isCreating && may("write:users") && (address.get("new") === "robot" ? <NewRobot close={close} /> : <NewUser close={close} />)}
		</>
	);
}
