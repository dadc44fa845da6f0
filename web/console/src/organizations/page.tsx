import { useQuery } from "@tanstack/react-query";
import { CirclePause, CirclePlay, Trash2 } from "lucide-react";
import { Link } from "wouter";
import { call, must, versioned } from "../api/client";
import { confirmLoss } from "../api/loss";
import { useMay } from "../api/may";
import { organizationPeopleSource } from "../api/sources";
import { History } from "../audit/history";
import { FedNote, Origin } from "../sites/origin";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { type Editable, EditCard } from "../ui/edit";
import { Card, Page, Tabs } from "../ui/page";
import { Picker } from "../ui/picker";
import { Facts } from "../ui/sheet";
import { Loaded, Note, Receipt } from "../ui/state";
import { exactly, headCount } from "../ui/time";
import { type Organization, OrganizationFields, OrganizationState, readOrganizationFields, titleOf, useMayManageOrganizations } from "./organization";

const readOrganization = (id: string) => versioned(call.GET("/api/v1/admin/organizations/{id}", { params: { path: { id } } }));
const setDisabled = ({ id }: Organization, disabled: boolean) => must(call.PATCH("/api/v1/admin/organizations/{id}", { params: { path: { id } }, body: { disabled } }));

export function OrganizationPage({ id, close }: { id: string; close: () => void }) {
	const query = useQuery({ queryKey: ["organization", id], queryFn: () => readOrganization(id) });
	const may = useMay();
	const manages = useMayManageOrganizations();
	const shown = query.data?.row;
	const about = shown && (
		<>
			{shown.name} · <OrganizationState of={shown} /> <Origin of={shown} />
		</>
	);
	return (
		<Page list="Organizations" title={shown ? titleOf(shown) : "Organization"} about={about}>
			<Loaded query={query} size="30rem">
				{({ row, version }) => {
					const organization: Editable<Organization> = {
						row,
						version,
						allowed: manages && !row.fed,
						latest: () => readOrganization(row.id),
						save: async (body, version) => {
							await confirmLoss({ kind: "organization", name: row.id, change: body });
							return must(call.PATCH("/api/v1/admin/organizations/{id}", { params: { path: { id: row.id }, header: { "If-Match": version } }, body }));
						},
					};
					return (
						<>
							{row.fed && <FedNote what="organization" path={`/organizations?open=${row.id}`} />}
							{organization.allowed && <Actions actions={[row.disabled ? enableAction(row) : disableAction(row), deleteAction(row, close)]} />}
							<Tabs
								tabs={[
									["settings", "Settings", <Settings key="settings" organization={organization} />],
									may("read:audit") && ["history", "History", <History key="history" id={row.id} />],
								]}
							/>
						</>
					);
				}}
			</Loaded>
		</Page>
	);
}

function Settings({ organization }: { organization: Editable<Organization> }) {
	const { row } = organization;
	return (
		<div className="split">
			<EditCard title="Settings" of={organization} read={(entered) => ({ ...readOrganizationFields(entered), admins: entered.all("admins") })}>
				{(row) => (
					<>
						<OrganizationFields organization={row} />
						<Picker legend="Administrators" name="admins" source={organizationPeopleSource(row.name)} chosen={row.admins} hint="They manage the organization's people and groups on their account page. Only its own people can be administrators." />
					</>
				)}
			</EditCard>
			<Card title="People and groups">
				<Facts
					facts={[
						["People", <Link key="people" href={`/users?organization=${row.name}`}>Show its people ({headCount(row.member_count)})</Link>],
						["Groups", <Link key="groups" href={`/groups?search=${encodeURIComponent(`${row.group}/`)}`}>Show its groups</Link>],
						["Group of everybody", <Link key="group" href={`/groups?open=${row.id}`}>{row.group}</Link>],
						["ID in tokens (org_id)", row.id],
						["Created", exactly(row.created_at)],
					]}
				/>
			</Card>
		</div>
	);
}

const disableAction = (organization: Organization): Action => ({
	label: "Disable",
	icon: CirclePause,
	danger: true,
	question: `Disable ${titleOf(organization)}? Its people and its directory lose access at once. Their sessions and API keys end, and don't come back when you enable it again.`,
	loss: { kind: "organization", name: organization.id, change: { disabled: true } },
	run: async () => <Receipt effective={(await setDisabled(organization, true)).effective}>{titleOf(organization)} is disabled.</Receipt>,
});

const enableAction = (organization: Organization): Action => ({
	label: "Enable",
	icon: CirclePlay,
	question: `Enable ${titleOf(organization)}?`,
	run: async () => {
		await setDisabled(organization, false);
		return <Note tone="good">{titleOf(organization)} is enabled.</Note>;
	},
});

const deleteAction = (organization: Organization, close: () => void): Action => ({
	label: "Delete",
	icon: Trash2,
	danger: true,
	question: `Delete ${titleOf(organization)} and its groups for good? Keystone refuses this while the organization has accounts, a directory or an enabled identity provider.`,
	run: async () => {
		await must(call.DELETE("/api/v1/admin/organizations/{id}", { params: { path: { id: organization.id } } }));
		close();
		return null;
	},
});
