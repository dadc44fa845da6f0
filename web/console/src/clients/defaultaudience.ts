import { useQuery } from "@tanstack/react-query";
import { api } from "../api/client";
import { useMay } from "../api/may";
import { session } from "../api/session";

function issuerOf(token: string): string {
	const [, payload = ""] = token.split(".");
	const binary = atob(payload.replaceAll("-", "+").replaceAll("_", "/"));
	const bytes = Uint8Array.from(binary, (character) => character.charCodeAt(0));
	return JSON.parse(new TextDecoder().decode(bytes)).iss;
}

// useDefaultAudience returns the audience of tokens that were issued for no particular API: the setting JWT_ISSUER,
// which may differ from the console's address. The result is undefined while it is loading.
export function useDefaultAudience(): string | undefined {
	const settings = api.useQuery("get", "/api/v1/admin/settings", {}, { enabled: useMay()("read:cluster") });
	const token = useQuery({ queryKey: ["session"], queryFn: session }).data?.token;
	if (settings.isLoading || !token) {
		return undefined;
	}

	// Not every administrator may read the settings. The console's own token has the value of a few minutes ago.
	return settings.data?.settings.find(({ name }) => name === "JWT_ISSUER")?.value || issuerOf(token);
}
