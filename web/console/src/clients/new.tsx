import { AppWindow } from "lucide-react";
import { useState } from "react";
import { call, must } from "../api/client";
import { useAddress } from "../ui/address";
import { Secret } from "../ui/copy";
import { Field, Form, Lines } from "../ui/form";
import { Sheet } from "../ui/sheet";
import { Note, Warnings } from "../ui/state";
import { Tile } from "../ui/tile";
import { AccessFields, readAccess } from "./access";
import { APIFields, readAPI } from "./api";
import { Audiences } from "./audiences";
import type { Client } from "./client";
import { type Kind, kinds } from "./kinds";
import { DeviceFindings } from "./devicefindings";
import { LastSignIn } from "./lastsignin";
import { NetworksField, ProtocolFields, readNetworks, readProtocol } from "./protocolfields";
import { WebsiteFields, readWebsites } from "./proxy";
import { NewSAML } from "./saml";
import { DirectoryFields, readDirectory } from "./scim";
import { readService, ServiceFields } from "./service";
import { FirstParty, InsecureRedirects } from "./settings";
import { Snippets } from "./snippets";

// The first tile leads to a second question, about the kinds that have no tile of their own.
const app = { id: "app", icon: AppWindow, title: "Web or mobile app", about: "The app sends people to Keystone to sign in, with OpenID Connect or SAML." };
const ownTiles = ["proxy", "api", "service", "radius", "ldap", "linux", "scim"].flatMap((id) => kinds.filter((kind) => kind.id === id));
const appKinds = kinds.filter((kind) => !ownTiles.includes(kind));

export function NewClient({ close }: { close: () => void }) {
	const address = useAddress();
	const choose = (id: string) => address.set({ kind: id }, true);
	const kind = kinds.find(({ id }) => id === address.get("kind"));
	const [made, setMade] = useState<Client>();
	if (made) {
		return <Made client={made} kind={kind} close={close} />;
	}
	if (kind) {
		const back = () => choose(appKinds.includes(kind) ? app.id : "");
		return (
			<Sheet key={kind.id} title={kind.title} close={close}>
				{kind.id === "saml" ? <NewSAML back={back} done={setMade} /> : <Details kind={kind} back={back} done={setMade} />}
			</Sheet>
		);
	}
	const isApp = address.get("kind") === app.id;
	return (
		<Sheet key={String(isApp)} title={isApp ? app.title : "New application"} close={close}>
			<p>{isApp ? "What kind of app is it? Most software that you install on a server is a web application." : "What do you want to connect?"}</p>
			<ul className="choices">
				{(isApp ? appKinds : [app, ...ownTiles]).map(({ id, icon, title, about }) => (
					<Tile key={id} icon={icon} title={title} about={about} onClick={() => choose(id)} />
				))}
			</ul>
			{isApp && (
				<div className="buttons">
					<button type="button" onClick={() => choose("")}>
						Back
					</button>
				</div>
			)}
		</Sheet>
	);
}

// idFrom makes a client ID of a name: "Web shop" becomes web-shop.
const idFrom = (name: string) =>
	name
		.normalize("NFKD")
		.toLowerCase()
		.replace(/\p{M}/gu, "")
		.replace(/[^a-z0-9]+/g, "-")
		.replace(/^-|-$/g, "");

function Details({ kind, back, done }: { kind: Kind; back: () => void; done: (client: Client) => void }) {
	const [name, setName] = useState("");
	const [id, setID] = useState<string>(); // once it is not made from the name any more
	const protocol = kind.settings?.protocol;
	return (
		<Form
			submit="Create application"
			cancel={back}
			done={done}
			send={(entered) =>
				must(
					call.POST("/api/v1/admin/clients", {
						body: {
							...kind.settings,
							name: entered.text("name"),
							client_id: entered.text("client_id"),
							...(kind.redirect
								? {
										redirect_uris: entered.lines("redirect_uris"),
										allow_insecure_redirects: entered.checked("allow_insecure_redirects"),
										audiences: entered.words("audiences"),
										first_party: entered.checked("first_party"),
										...readAccess(entered),
									}
								: kind.id === "proxy"
									? readWebsites(entered)
									: kind.id === "scim"
										? readDirectory(entered)
									: kind.id === "api"
										? readAPI(entered)
									: protocol
										? { ...readNetworks(entered), ...readProtocol(entered, protocol, kind.id === "linux"), ...readAccess(entered), first_party: true }
										: readService(entered)),
						},
					}),
				)
			}
		>
			<Field label="Name" name="name" required hint={kind.id === "service" || kind.id === "scim" ? undefined : `People see this name ${protocol ? "on their account page" : "when they sign in"}.`} value={name} onChange={(event) => setName(event.target.value)} />
			<Field
				label="Client ID"
				name="client_id"
				required
				hint={`No spaces. ${protocol ? "Commands and settings use this ID" : "Developers enter this ID in the application's settings"}. You can't change the ID later.`}
				value={id ?? idFrom(name)}
				onChange={(event) => setID(event.target.value)}
			/>
			{kind.redirect ? (
				<>
					<Lines label="Redirect URIs" name="redirect_uris" placeholder={kind.redirect} hint="People return here after signing in. One address per line." />
					<InsecureRedirects />
					<Audiences optional label="APIs that it calls" hint="Optional. One audience per line. An API refuses tokens that lack its audience." />
					<FirstParty checked />
					<AccessFields />
				</>
			) : kind.id === "proxy" ? (
				<WebsiteFields />
			) : kind.id === "scim" ? (
				<DirectoryFields />
			) : kind.id === "api" ? (
				<APIFields />
			) : protocol ? (
				<>
					<NetworksField protocol={protocol} linux={kind.id === "linux"} />
					<AccessFields />
					<ProtocolFields protocol={protocol} linux={kind.id === "linux"} />
				</>
			) : (
				<ServiceFields />
			)}
		</Form>
	);
}

const secretUses: Record<string, string> = { api: "give it to the API, such as in the environment variable CLIENT_SECRET", scim: "enter it in the directory's provisioning settings", service: "give it to the service, such as in the environment variable CLIENT_SECRET", ldap: "enter it in the application as the bind password", linux: "keep it for the script that you run on each host", radius: "enter it on the access points, gateways or switches" };

function Made({ client, kind, close }: { client: Client; kind?: Kind; close: () => void }) {
	const secret = client.saml ? undefined : client.client_secret; // SAML has certificates instead
	return (
		<Sheet
			title={client.name}
			close={close}
			footer={
				<>
					<LastSignIn client={client} waiting />
					<DeviceFindings client={client} />
					<div className="buttons">
						<button type="button" className="primary" onClick={close}>
							Done
						</button>
					</div>
				</>
			}
		>
			<Note tone="good">
				<p>The application was created.{secret && ` Its secret is shown only now: ${secretUses[kind?.id ?? ""] ?? "put it into the settings of the application"}.`}</p>
				{secret && <Secret text={secret} label="Client secret" />}
			</Note>
			{kind?.id === "api" && <Warnings warnings={client.warnings} />}
			<Snippets client={client} system={kind?.id === "android" || kind?.id === "ios" ? kind.id : undefined} />
		</Sheet>
	);
}
