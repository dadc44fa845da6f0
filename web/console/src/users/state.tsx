import { Badge, type Tone } from "../ui/state";
import { type User, obstacleOf } from "./user";

const tones: Record<string, Tone> = { stopped: "bad", paused: "bad", must_prove: "warn" };

export function State({ user }: { user: User }) {
	const obstacle = obstacleOf(user);
	if (user.setup_link_delivery && !user.no_access) {
		return <Badge tone="warn">{user.setup_link_delivery === "failed" ? "Email failed" : "Email queued"}</Badge>;
	}
	if (!obstacle) {
		return user.no_access ? <Badge tone="bad">No access</Badge> : "Active";
	}
	return <Badge tone={user.is_invited ? "accent" : tones[obstacle.kind]}>{obstacle.label.replace(/^./, (first) => first.toUpperCase())}</Badge>;
}
