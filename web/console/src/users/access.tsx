import { Unplug } from "lucide-react";
import { api, call, must, type Schemas } from "../api/client";
import { allows, useMay } from "../api/may";
import { groupSource, roleSource } from "../api/sources";
import { ExplainCard } from "../clients/explain";
import { Actions } from "../ui/actions";
import { type Editable, EditCard } from "../ui/edit";
import { Check, type Entered } from "../ui/form";
import { Card } from "../ui/page";
import { Picker } from "../ui/picker";
import { Facts } from "../ui/sheet";
import { Badges, Loaded, Receipt } from "../ui/state";
import { Time } from "../ui/time";
import { Applications, ClientLink } from "./applications";
import { Memberships } from "./memberships";
import { UserOrganization } from "./organization";
import { ReasonField, reasonOf } from "./reason";
import { type User, nameOf } from "./user";

export function UserAccess({ user }: { user: Editable<User> }) {
	const may = useMay();
	const { row } = user;
	const superuser = allows(row, "change_superuser");
	const read = (entered: Entered) => ({ groups: entered.all("groups"), roles: entered.all("roles"), reason: reasonOf(entered), ...(!row.is_robot && { is_outsider: entered.checked("is_outsider") }), ...(superuser && { is_superuser: entered.checked("is_superuser") }) });
	return (
		<div className="split">
			<EditCard title="Groups and roles" of={{ ...user, allowed: allows(row, "administer_user") && !row.fed }} read={read}>
				{(user) => (
					<>
						<Picker legend="Groups" name="groups" source={groupSource} chosen={user.groups} />
						<Picker legend="Roles" name="roles" source={roleSource} chosen={user.roles} />
						<ReasonField entered={(user as { reason?: string }).reason} />
						{!row.is_robot && <Check label="Outsider" name="is_outsider" defaultChecked={user.is_outsider ?? false} hint="Can use only the applications that name one of their groups or roles. Setting this signs the person out." />}
						{superuser && <Check label="Superuser" name="is_superuser" defaultChecked={user.is_superuser} hint="Has every scope, regardless of roles." />}
					</>
				)}
			</EditCard>
			<div className="fields">
				<Card title="Effective access">
					<Facts
						facts={[
							["Groups", <Badges key="groups" names={row.effective_groups} empty="none" />],
							["Roles", <Badges key="roles" names={row.effective_roles} empty="none" />],
							["Outsider", row.is_outsider && "Can use only the applications that name one of these groups or roles."],
							["Protection", row.protected_because && `Help desk staff can't change this account, because this person ${row.protected_because.replace(/(protected (?:role|group)) (.+)/, "$1 “$2”")}`],
							["Scopes", row.is_superuser ? "All: this is a superuser" : <Badges key="scopes" names={row.scopes} empty="none" />],
						]}
					/>
				</Card>
				<UserOrganization user={row} />
				<Applications id={row.id} />
				<Memberships user={row} />
				{may("read:clients") && <ExplainCard user={row.id} />}
				<Grants user={row} />
			</div>
		</div>
	);
}

function Grants({ user }: { user: User }) {
	const { id } = user;
	const query = api.useQuery("get", "/api/v1/admin/users/{id}/grants", { params: { path: { id } } });
	const withdraw = ({ client_id, client_name: name }: Schemas["Grants"]["grants"][number]) => ({
		label: `Withdraw from ${name}`,
		icon: Unplug,
		question: `Revoke the tokens that let the application ${name} access the account of ${nameOf(user)}? The application must then ask this person for consent again.`,
		run: async () => {
			const { effective } = await must(call.DELETE("/api/v1/admin/users/{id}/grants/{client_id}", { params: { path: { id, client_id } } }));
			return <Receipt effective={effective}>{name} has no access anymore.</Receipt>;
		},
	});
	return (
		<Card title="Consents">
			<Loaded query={query} size="2.5rem">
				{({ grants }) => (
					<>
						{grants.length > 0 ? (
							<ul className="lines">
								{grants.map((grant) => (
									<li key={grant.client_id}>
										<span>
											<ClientLink id={grant.client_id} name={grant.client_name} /> <span className="quiet">{grant.scopes.join(", ")}</span>
										</span>
										<Time at={grant.granted_at} />
									</li>
								))}
							</ul>
						) : (
							<p className="quiet">None.</p>
						)}
						{allows(user, "withdraw_consent") && <Actions actions={grants.map(withdraw)} />}
					</>
				)}
			</Loaded>
		</Card>
	);
}
