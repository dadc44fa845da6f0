import { api, type Schemas } from "../api/client";
import { Card } from "../ui/page";
import { Loaded, Note } from "../ui/state";
import { Time } from "../ui/time";

type Credential = Schemas["Credential"];

const unnamed: Record<string, string> = { user: "a person", client: "a client", operator: "the operator", deleted: "a deleted person or client" };

export const partyName = (party: Credential["owner"]) => party.name ?? unnamed[party.kind] ?? party.kind;

function Lines({ all, detail }: { all: Credential[]; detail: (credential: Credential) => string | false | undefined }) {
	return (
		<ul className="lines">
			{all.map((credential, i) => (
				<li key={i}>
					<span>
						{credential.title} <bdi className="quiet">{[credential.name && `“${credential.name}”`, credential.suspended && "suspended", detail(credential)].filter(Boolean).join(" · ")}</bdi>
					</span>
					<Time at={credential.created_at} empty="" />
				</li>
			))}
		</ul>
	);
}

// AllCredentials lists each credential of a user or a client with its maker, and those that it has made for others.
export function AllCredentials({ id, service }: { id: string; service?: boolean }) {
	const query = api.useQuery("get", service ? "/api/v1/admin/clients/{id}/credentials" : "/api/v1/admin/users/{id}/credentials", { params: { path: { id } } });
	return (
		<Card title="This account's credentials, and who created them">
			<Loaded query={query} size="2.5rem">
				{({ credentials, made_for_others: made, truncated }) => (
					<>
						{credentials.length > 0 ? <Lines all={credentials} detail={({ type, made_by }) => made_by && (type === "password" || type === "passkey" ? `set by ${partyName(made_by)}, or with their link` : `made by ${partyName(made_by)}`)} /> : <p className="quiet">None.</p>}
						{made.length > 0 && (
							<>
								<p>The credentials below belong to others, but were created by this account. Each line says what would happen to the credential if you chose “Lock down” for this account.{truncated && " Only the first 1,000 are shown."}</p>
								<Lines all={made} detail={(one) => `belongs to ${partyName(one.owner)} · ${one.ends_with_maker ? "would be revoked" : "would keep working"}`} />
							</>
						)}
					</>
				)}
			</Loaded>
		</Card>
	);
}

// AfterLockDown says what became of the credentials that a locked-down user or client had made for others.
export function AfterLockDown({ made }: { made?: Credential[] }) {
	if (!made?.length) {
		return null;
	}
	return (
		<Note tone="warn">
			<p>The credentials below belong to others, but were created by the locked-down account. Whoever used that account may have kept copies. If a credential still works and you don't trust it, revoke it.</p>
			<Lines all={made} detail={(one) => `created by this account for ${partyName(one.owner)} · ${one.ends_with_maker ? "revoked" : "still works"}`} />
		</Note>
	);
}
