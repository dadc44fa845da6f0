import { useQuery } from "@tanstack/react-query";
import { Fragment } from "react";
import { call, must } from "../api/client";
import { confirmLoss } from "../api/loss";
import { allows, useMay } from "../api/may";
import { History } from "../audit/history";
import { OrganizationLink } from "../organizations/organization";
import { FedNote, Origin } from "../sites/origin";
import { UserSites } from "../sites/readiness";
import type { Editable } from "../ui/edit";
import { Face } from "../ui/face";
import { Page, Tabs } from "../ui/page";
import { Loaded, Note } from "../ui/state";
import { Time } from "../ui/time";
import { UserAccess } from "./access";
import { Credentials } from "./credentials";
import { Profile } from "./profile";
import { UserSessions } from "./sessions";
import { UserActions } from "./situations";
import { RobotKeys } from "./robot";
import { Obstacle } from "./standing";
import { State } from "./state";
import { Summary } from "./summary";
import { type User, nameOf, readUser } from "./user";

// The fields whose change can take access away.
const decideAccess = ["roles", "groups", "is_superuser", "is_outsider", "expires_at"];

export function UserPage({ id, close }: { id: string; close: () => void }) {
	const query = useQuery({ queryKey: ["user", id], queryFn: () => readUser(id) });
	const may = useMay();
	const user = query.data?.row;
	return (
		<Page list="People" title={user ? nameOf(user) : "Person"} face={<Face name={user ? nameOf(user) : ""} large />} about={user && <About user={user} />}>
			<Loaded query={query} size="30rem">
				{({ row: user, version }) => {
					const editable: Editable<User> = {
						row: user,
						version,
						allowed: allows(user, "update_user") && !user.fed,
						latest: () => readUser(user.id),
						save: async (body, version) => {
							const access = Object.entries(body).filter(([field]) => decideAccess.includes(field));
							if (access.length > 0) {
								await confirmLoss({ kind: "user", name: user.id, change: Object.fromEntries(access) });
							}
							return must(call.PATCH("/api/v1/admin/users/{id}", { params: { path: { id: user.id }, header: { "If-Match": version } }, body }));
						},
					};
					return (
						<>
							{user.fed && <FedNote what="account" path={`/users?open=${user.id}`}>At this remote site, you can block the person and end their sessions. You can also manage the password and second factors that they use here.</FedNote>}
							{may("support:users") && !may("admin:users") && user.protected_because && (
								<Note tone="warn">
									The help desk can't change the account of {nameOf(user)}, because this person {user.protected_because}. Ask an administrator.
								</Note>
							)}
							{user.obstacle && <Note tone={user.no_access ? "warn" : "plain"}><Obstacle of={user.obstacle} /></Note>}
							<UserActions user={user} close={close} />
							<Tabs
								tabs={[
									user.is_robot ? ["credentials", "API keys", <RobotKeys key="keys" robot={editable} />] : ["summary", "Summary", <Summary key="summary" user={user} />],
									["profile", "Profile", <Profile key="profile" user={editable} />],
									["access", "Access", <UserAccess key="access" user={editable} />],
									!user.is_robot && ["credentials", "Credentials", <Fragment key="credentials"><Credentials user={editable} /><UserSites user={user} /></Fragment>],
									!user.is_robot && ["sessions", "Sessions", <UserSessions key="sessions" user={user} />],
									may("read:audit") && ["history", "History", <History key="history" id={user.id} signsIn={!user.is_robot} />],
								]}
							/>
						</>
					);
				}}
			</Loaded>
		</Page>
	);
}

function About({ user }: { user: User }) {
	return (
		<>
			{user.email || user.username} · {user.organization && <><OrganizationLink name={user.organization} /> · </>}
			<State user={user} /> · {user.is_outsider && !user.organization && !user.is_robot && "outsider · "}{user.is_robot ? "robot" : user.last_login ? "signed in " : "has never signed in"}
			{user.last_login && <Time at={user.last_login} />}
			{user.last_used && user.last_used !== user.last_login && <> · last used <Time at={user.last_used} /></>} <Origin of={user} />
		</>
	);
}
