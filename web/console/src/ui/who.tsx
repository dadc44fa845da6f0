// No username contains a space, so nobody can have these names.
const programs: Record<string, string> = { "": "Somebody", operator: "The operator", system: "The cluster" };

const uuid = /^[0-9a-f]{8}-[0-9a-f-]{27}$/;

// Who is a person or program of the audit log. Those who have no account any more have no name either.
export function Who({ id, name }: { id: string; name?: string }) {
	const shown = id === "operator" && name?.startsWith("operator (") ? `The ${name}` : name;
	return <strong title={id}>{shown || programs[id] || (uuid.test(id) ? `${id.slice(0, 8)}…` : id.replace(/^client:/, ""))}</strong>;
}
