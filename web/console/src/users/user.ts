import { type Schemas, call, versioned } from "../api/client";

export type User = Schemas["User"];

export const nameOf = (user: User) => user.display_name || user.full_name || user.username;

export const isLocked = (user: User) => Boolean(user.locked_until && Date.parse(user.locked_until) > Date.now());

// obstacleOf leaves out what the sign-in page solves, such as a temporary password.
export const obstacleOf = (user: User) => (user.obstacle?.self_service ? undefined : user.obstacle);

// A robot needs no recovery, because its lock-down has ended all of its keys.
export const isLockedDown = (user: User) => user.hold === "locked_down" && !user.is_robot;

// directoryOf names the LDAP directory that checks the password, if one does.
export const directoryOf = (user: User) => user.owner?.match(/^ldap:(.*)/)?.[1];

export const isNewcomer = (user: User) => Boolean(user.no_password) && !user.last_login && !directoryOf(user) && !user.confirmation;

export const readUser = (id: string) => versioned(call.GET("/api/v1/admin/users/{id}", { params: { path: { id } } }));
