import { useQuery } from "@tanstack/react-query";
import { type LengthLimits, defaultPasswordLength, grants, session } from "./session";

// useMay returns a function that tells whether the person who is signed in holds a scope. The server decides all the same:
// this only leaves out what would be refused.
export function useMay(): (scope: string) => boolean {
	const scopes = useQuery({ queryKey: ["session"], queryFn: session }).data?.scopes ?? [];
	return (scope) => grants(scopes, scope);
}

// useMail tells whether Keystone can send email.
export const useMail = (): boolean => useQuery({ queryKey: ["session"], queryFn: session }).data?.mail ?? false;

// usePasswordLength returns the cluster's limits for the length of a new password.
export const usePasswordLength = (): LengthLimits => useQuery({ queryKey: ["session"], queryFn: session }).data?.passwordLength ?? defaultPasswordLength;

interface Guarded {
	allowed_actions?: string[];
}

// allows tells whether the server would let the person who is signed in take an action on this user, client or group.
export const allows = (row: Guarded, action: string) => row.allowed_actions?.includes(action) ?? false;

// allowing returns the rows on which they may take the action.
export const allowing = <T extends Guarded>(rows: T[], action: string) => rows.filter((row) => allows(row, action));
