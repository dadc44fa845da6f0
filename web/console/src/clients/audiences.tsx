import { useQuery } from "@tanstack/react-query";
import { Plus } from "lucide-react";
import { call, must } from "../api/client";
import { Entered, Lines } from "../ui/form";

const mostOffered = 20;

// findAPIs returns the names of the APIs that have each audience.
async function findAPIs(): Promise<[audience: string, services: string[]][]> {
	const services = new Map<string, string[]>();
	let cursor: string | undefined;
	do {
		const query = { client_type: "confidential", sort: "name,asc", per_page: 100, cursor } as const;
		const { clients, next_cursor } = await must(call.GET("/api/v1/admin/clients", { params: { query } }));
		for (const { name, audiences } of clients.filter(({ protocol }) => protocol === "api")) {
			audiences.forEach((audience) => services.set(audience, [...(services.get(audience) ?? []), name]));
		}
		cursor = next_cursor ?? undefined;
	} while (cursor && services.size < mostOffered);
	return [...services].slice(0, mostOffered);
}

function addAudience(form: HTMLFormElement | null, audience: string): void {
	if (form) {
		const field = form.elements.namedItem("audiences") as HTMLTextAreaElement;
		field.value = [...new Set([...new Entered(form).words("audiences"), audience])].join("\n");
	}
}

// Audiences is the field for a client's audiences, with a button for each registered API. An optional one needs such an API to appear.
export function Audiences({ label, hint, values, optional }: { label: string; hint: string; values?: string[]; optional?: boolean }) {
	const { data: apis = [] } = useQuery({ queryKey: ["apis"], queryFn: findAPIs, staleTime: 10_000 });
	const offered = apis.filter(([audience]) => !values?.includes(audience));
	if (optional && offered.length === 0) {
		return null;
	}
	return (
		<>
			<Lines label={label} name="audiences" values={values} hint={hint} />
			{offered.length > 0 && (
				<div className="buttons offers" role="group" aria-label="Registered APIs">
					{offered.map(([audience, services]) => (
						<button key={audience} type="button" title={services.join(", ")} onClick={({ currentTarget }) => addAudience(currentTarget.form, audience)}>
							<Plus aria-hidden />
							{audience}
						</button>
					))}
				</div>
			)}
		</>
	);
}
