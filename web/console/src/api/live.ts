import { focusManager } from "@tanstack/react-query";
import { useEffect } from "react";
import { base } from "./base";
import type { Schemas } from "./client";
import { queries } from "./client";
import { forget, session } from "./session";

const pause = 1000; // before a look at the server
// A look is one request for each query on the screen, and counts against the administrator's rate limit. So on a busy cluster, a
// burst of looks is followed by one in each period.
const burst = 3;
const period = 15_000;
const longest = 30_000; // between two tries to connect
const unauthorized = 4401;

// useLive has screens look at the server when something has happened. Without a connection they ask by themselves, more seldom.
export function useLive(allowed: boolean): void {
	useEffect(() => {
		if (!allowed) {
			return;
		}
		let socket: WebSocket | undefined;
		let timer: ReturnType<typeof setTimeout> | undefined;
		let looking: ReturnType<typeof setTimeout> | undefined;
		let wait = pause;
		let paidUntil = 0; // each look costs one period
		let after = "";
		let over = false;

		const look = () => {
			const delay = Math.max(pause, paidUntil - (burst - 1) * period - performance.now());
			looking ??= setTimeout(() => {
				looking = undefined;
				paidUntil = Math.max(paidUntil, performance.now()) + period;
				void queries.invalidateQueries({ refetchType: focusManager.isFocused() ? "active" : "none", predicate: ({ queryKey }) => queryKey[0] !== "session" });
			}, delay);
		};
		const later = () => {
			if (!over) {
				timer = setTimeout(connect, wait);
				wait = Math.min(2 * wait, longest);
			}
		};
		const connect = async () => {
			try {
				const { token } = await session();
				if (over) {
					return;
				}
				socket = new WebSocket(`${base}/api/v1/events${after && `?after=${after}`}`, ["keystone.v1", `bearer.${token}`]);
			} catch {
				return later();
			}
			let wasOpen = false;
			socket.onopen = () => {
				wasOpen = true;
				wait = pause;
			};
			socket.onmessage = ({ data }) => {
				const { sequence, event }: Schemas["LiveEvent"] = JSON.parse(data);
				after = String(sequence);
				if (event && event.type !== "session.refreshed") {
					look();
				}
			};
			socket.onclose = ({ code }) => {
				if (code === unauthorized) {
					forget();
				}
				if (wasOpen && !over) {
					look(); // an outage may have begun, which the screen must say
				}
				later();
			};
		};

		void connect();
		return () => {
			over = true;
			clearTimeout(timer);
			clearTimeout(looking);
			socket?.close();
		};
	}, [allowed]);
}
