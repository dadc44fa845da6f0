import { useQueryClient } from "@tanstack/react-query";
import { useSyncExternalStore } from "react";
import { causeOf, limited, unanswered } from "../api/client";
import { Note } from "./state";

const raiseLimit = "If the limit is too low, run “keystone settings set RATE_LIMIT_API=100/minute” on a node's machine.";

// useOutage says why the screen's requests keep failing, if they do. patience is how often a request may go unanswered before that.
function useOutage(patience: number): string | undefined {
	const cache = useQueryClient().getQueryCache();
	const cause = () => {
		for (const { state } of cache.findAll({ type: "active" })) {
			const error = state.fetchFailureReason;
			if (state.fetchStatus === "fetching" && limited(error)) {
				return `${causeOf(error)} ${raiseLimit}`;
			}
			if (state.fetchFailureCount > patience && unanswered(error)) {
				return causeOf(error);
			}
		}
		return undefined;
	};
	return useSyncExternalStore((changed) => cache.subscribe(changed), cause);
}

// Outage says once, above everything, why Keystone does not answer: each part of the screen keeps what it knew.
export function Outage({ patience, children }: { patience: number; children: string }) {
	const cause = useOutage(patience);
	return cause ? (
		<Note tone="bad">
			<strong>{children}</strong> {cause} This page reconnects automatically.
		</Note>
	) : null;
}

// Unconfirmed stands beside a change that is under way. During an outage, such a change can wait for long and still succeed.
export function Unconfirmed() {
	return useOutage(0) ? <Note tone="warn">Not confirmed yet. The console is waiting for Keystone's answer, and will show the result here.</Note> : null;
}
