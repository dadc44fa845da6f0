import type { ReactNode } from "react";
import { Link } from "wouter";
import type { Schemas } from "../api/client";
import { allows } from "../api/may";
import { Actions } from "../ui/actions";
import { Note, Receipt } from "../ui/state";
import { linkAction } from "./links";
import { type User, nameOf, obstacleOf } from "./user";

const kinds: Record<string, string> = { stopped: "Stopped", paused: "Paused", must_prove: "Must prove something", not_allowed: "Not allowed here" };

// Obstacle shows the server's explanation of why somebody can't sign in.
export function Obstacle({ of }: { of?: Schemas["Obstacle"] }) {
	return (
		of && (
			<p>
				<strong>{kinds[of.kind]}:</strong> {of.cause} {of.next_step}
			</p>
		)
	);
}

// Standing is the receipt for a change of an account. It says whether the person can sign in, or else what is missing.
export function Standing({ user, done, children }: { user: User & { effective?: Schemas["Effective"] }; done: string; children?: ReactNode }) {
	const obstacle = obstacleOf(user);
	if (!obstacle) {
		return <Receipt effective={user.effective}>{nameOf(user)} {done}, and can sign in now.{children}</Receipt>;
	}

	const hasLostRights = user.roles.length + user.groups.length === 0;
	return (
		<div className="fields">
			<Note tone="warn">
				<p>
					{nameOf(user)} {done}, but can't sign in yet.
				</p>
				<Obstacle of={obstacle} />
				{obstacle.decision === "user_expired" && <Link href={`/users?open=${user.id}&tab=credentials`}>Change the expiry date</Link>}
				{hasLostRights && (
					<p>
						The account has no roles or groups. <Link href={`/users?open=${user.id}&tab=access`}>Give it some</Link>
					</p>
				)}
				{children}
			</Note>
			{user.effective?.pending_sites && <Receipt effective={user.effective} />}
			<Actions actions={[obstacle.decision === "no_first_factor" && allows(user, "create_setup_link") && linkAction(user)]} />
		</div>
	);
}
