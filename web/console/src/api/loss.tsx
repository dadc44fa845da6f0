import { useQuery } from "@tanstack/react-query";
import { call, must, patiently, type Schemas } from "./client";
import { grants, session } from "./session";

export type Planned = Schemas["AccessPreviewRequest"];

const mostNames = 1000; // that the server previews at once

// preview returns nothing if the server cannot say. The change itself then reports why it is refused.
async function preview({ kind, name, names, action, change, delete: deleted }: Planned): Promise<Schemas["AccessLoss"] | undefined> {
	if (!grants((await session()).scopes, "read:users")) {
		return undefined;
	}
	const longLists = kind === "members" ? Object.entries(change ?? {}).filter(([, people]) => Array.isArray(people) && people.length > mostNames) : [];
	const shortened = Object.fromEntries(longLists.map(([field, people]) => [field, (people as string[]).slice(0, mostNames)]));
	const body = { kind, name, names: names?.slice(0, mostNames), action, change: longLists.length > 0 ? shortened : change, delete: deleted };
	const loss = await patiently(() => must(call.POST("/api/v1/admin/access/preview", { body }))).catch(() => undefined);
	const isShortened = longLists.length > 0 || (names?.length ?? 0) > mostNames;
	return loss && isShortened ? { ...loss, warnings: [...(loss.warnings ?? []), `Only the first ${mostNames} were checked.`] } : loss;
}

// described has the server's sentences. It is empty if nobody is affected.
const described = (loss: Schemas["AccessLoss"]) => [...(loss.sentences ?? []), ...(loss.warnings ?? [])].join(" ");

// The questions about these kinds describe a loss themselves, which "Nobody would lose access" would seem to contradict.
const describesOwnLoss: string[] = ["client", "members", "provider", "user"];

// The query is static, or each event of the cluster would make the server rehearse the change again.
const usePreview = (planned: Planned) => useQuery({ queryKey: ["loss", planned], queryFn: async () => (await preview(planned)) ?? null, gcTime: 0, staleTime: "static" });

// PersonLoses lists what a change would mean for one person.
export function PersonLoses({ planned, more = [] }: { planned: Planned; more?: string[] }) {
	const { data, isPending } = usePreview(planned);
	return (
		<div className="consequences" aria-live="polite">
			<ul>
				{[...(data?.sentences ?? []), ...(data?.afterward ? [data.afterward] : []), ...more].map((line) => (
					<li key={line}>{line}</li>
				))}
			</ul>
			{isPending && <p className="quiet">Checking what this would change…</p>}
		</div>
	);
}

// WhoLoses completes the question before a change.
export function WhoLoses(planned: Planned) {
	const query = usePreview(planned);
	const noLoss = describesOwnLoss.includes(planned.kind) ? "" : "Nobody would lose access.";
	return <span aria-live="polite"> {query.isPending ? "Checking who would lose access…" : query.data && (described(query.data) || noLoss)}</span>;
}

const warningLasts = 5 * 60_000;
let warned = { change: "", at: 0 };

// confirmLoss stops a change that takes access from somebody, and lets it through when the same change is sent again soon afterwards.
// It may be sent more than once: a form repeats its request if somebody else has changed the row in the meantime.
// ownWarning is a danger that the server's preview doesn't know.
export async function confirmLoss(planned: Planned, button = "Save", ownWarning = ""): Promise<void> {
	const change = JSON.stringify(planned);
	if (change === warned.change && Date.now() - warned.at < warningLasts) {
		return;
	}
	warned = { change: "", at: 0 };
	const loss = await preview(planned);
	const warning = [ownWarning, loss && described(loss)].filter(Boolean).join(" ");
	if (warning) {
		warned = { change, at: Date.now() };
		throw { error_description: `Nothing was changed yet. ${warning} To confirm the change, choose “${button}” again.` };
	}
}
