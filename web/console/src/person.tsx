import { DropdownMenu } from "radix-ui";
import { base } from "./api/base";
import { api } from "./api/client";
import { onSharedComputer } from "./api/session";
import { Face } from "./ui/face";

// Person is who is signed in, with a menu.
export function Person() {
	const me = api.useQuery("get", "/api/v1/users/me", {}, { staleTime: Number.POSITIVE_INFINITY }).data;
	const name = me?.display_name || me?.full_name || me?.username || "";
	return (
		<DropdownMenu.Root modal={false}>
			<DropdownMenu.Trigger className="icon person" aria-label={name ? `Your account, ${name}` : "Your account"}>
				<Face name={name} />
			</DropdownMenu.Trigger>
			<DropdownMenu.Content className="popup" align="end" sideOffset={6}>
				<DropdownMenu.Label>
					<strong>{name}</strong>
					<br />
					<span className="quiet">{me?.email}</span>
				</DropdownMenu.Label>
				<DropdownMenu.Item asChild>
					<a href={`${base}/account`}>Your account</a>
				</DropdownMenu.Item>
				<DropdownMenu.Item asChild>
					<a href={`${base}/docs`}>API documentation</a>
				</DropdownMenu.Item>
				<DropdownMenu.Item asChild>
					<a href={`${base}/account/shared-computer`}>Shared computer</a>
				</DropdownMenu.Item>
				<DropdownMenu.Item asChild>
					<a href={`${base}/logout`}>{onSharedComputer() ? "Switch person" : "Sign out"}</a>
				</DropdownMenu.Item>
			</DropdownMenu.Content>
		</DropdownMenu.Root>
	);
}
