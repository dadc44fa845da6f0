import { useQuery } from "@tanstack/react-query";
import { Download } from "lucide-react";
import { call, must } from "../api/client";
import { useMay } from "../api/may";
import type { Action } from "../ui/action";
import { Note } from "../ui/state";
import type { Site } from "./attention";
import { saveSiteFile } from "./files";

// Holdings lists what retiring a site removes from clients, and the addresses that it leaves.
export function Holdings({ id }: { id: string }) {
	const { data } = useQuery({ queryKey: ["site holdings", id], queryFn: () => must(call.GET("/api/v1/admin/sites/{id}/holdings", { params: { path: { id } } })), enabled: useMay()("read:clients") });
	const lines = (data?.clients ?? []).flatMap(({ client_id: name, keys, addresses, other_addresses: others }) => [
		...(keys ? [`The client “${name}” has keys or certificates that this site could misuse after it is retired. Keystone therefore removes them from the client. If your other sites use the client, give it new keys or certificates.`] : []),
		...(addresses.length > 0 ? [`Keystone removes these redirect URIs, logout URIs and web origins from the client “${name}”, because they point to this site: ${addresses.join(", ")}`] : []),
		...(others.length > 0 ? [`The client “${name}” keeps these redirect URIs: ${others.join(", ")}. If one of them leads to a machine at this site, remove that URI yourself. Otherwise, whoever has that machine could receive people's authorization codes.`] : []),
	]);
	return (
		lines.length > 0 && (
			<Note tone="warn">
				<ul>
					{lines.map((line) => (
						<li key={line}>{line}</li>
					))}
				</ul>
			</Note>
		)
	);
}

export const downloadLastFeed = (site: Site): Action => ({
	label: "Download the retirement notice",
	icon: Download,
	run: async () => {
		const file = await must(call.POST("/api/v1/admin/sites/{id}/last-feed", { params: { path: { id: site.id } } }));
		saveSiteFile(file);
		return <Note tone="good">Your browser is downloading {file.file_name}. This file tells {site.name} that it is retired. Import the file there. The site then deletes all data that it received from this cluster.</Note>;
	},
});
