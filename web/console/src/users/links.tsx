import { Link2, Mail, Printer } from "lucide-react";
import type { ReactNode } from "react";
import { createPortal } from "react-dom";
import { api, call, must, type Schemas } from "../api/client";
import { useMail } from "../api/may";
import type { Action } from "../ui/action";
import { eachRow, listed } from "../ui/bulk";
import { Secret, Snippet } from "../ui/copy";
import { Check, type Entered, Select } from "../ui/form";
import { Note } from "../ui/state";
import { counted, duration, exactly } from "../ui/time";
import { type User, nameOf, isNewcomer } from "./user";

// Issued is a link with the person whom it is for.
export type Issued = Schemas["SetupLink"] & { user: User };

const hour = 3600;
const lifetimes = [1, 24, 7 * 24, 30 * 24].map((hours): [string, string] => [String(hours * hour), duration(hours * hour)]);

export async function issueLink(user: User, entered?: Entered): Promise<Issued> {
	const body = { expires_in: entered?.number("expires_in"), send_email: entered?.checked("send_email") && user.email !== "" && !user.email_in_doubt };
	return { ...(await must(call.POST("/api/v1/admin/users/{id}/setup-link", { params: { path: { id: user.id } }, body }))), user };
}

export const Lifetime = ({ invitation }: { invitation: boolean }) => <Select label="Valid for" name="expires_in" options={lifetimes} defaultValue={invitation ? 7 * 24 * hour : 24 * hour} autoFocus />;

function SendByEmail() {
	return useMail() ? <Check label="Send the link by email" name="send_email" hint="If you leave this off, you can copy or print the link instead." /> : <p className="hint">Keystone can't email the link for choosing a password, because no mail server is set up. Copy or print the link in the next step, and pass it on yourself.</p>;
}

const linkFields = (users: User[]) => (
	<>
		<Lifetime invitation={users.every(isNewcomer)} />
		{users.some((user) => user.email && !user.email_in_doubt) && <SendByEmail />}
	</>
);

export const linkAction = (user: User): Action => ({
	label: "Create a link to choose a password",
	icon: Link2,
	question: `Anybody who opens the link can set a password${user.has_second_factor ? "" : " or a passkey"} for ${nameOf(user)}. The link works once.${isNewcomer(user) ? " If an identity provider will take the account, the link leads there instead." : ""}`,
	fields: linkFields([user]),
	run: async (entered) => <LinkWhileValid link={await issueLink(user, entered)} />,
});

// linkBeforeCodeAction is for somebody without a password, to whom a one-time code alone is of no use. Using the link would cancel the code.
export const linkBeforeCodeAction = (user: User): Action => ({
	...linkAction(user),
	label: "Create the link first",
	question: `A one-time code works only with a password, and ${nameOf(user)} has none. Give them this link to choose one. When they have done so, reload this page and choose “Left the phone at home” again. Their passkeys keep working.`,
});

// LinkWhileValid stops showing a link once it is used, replaced, or cancelled by another action such as removing the person's second factors.
export function LinkWhileValid({ link }: { link: Issued }) {
	const { data, isFetchedAfterMount, isSuccess } = api.useQuery("get", "/api/v1/admin/users/{id}", { params: { path: { id: link.user.id } } }, { refetchOnMount: "always" });
	const isCurrent = Math.abs(Date.parse(data?.setup_link_expires_at ?? "") - Date.parse(link.expires_at)) < 1000;
	if (isFetchedAfterMount && isSuccess && !isCurrent) {
		return data.setup_link_expires_at ? <Note>A newer link has replaced the link that was shown here.</Note> : <Note tone="warn">The link that you created has been used or cancelled. If {nameOf(link.user)} still needs to choose a password, create a new link.</Note>;
	}
	return <IssuedLink link={link} />;
}

// inviteAction is for several people who can't sign in yet.
export const inviteAction = (users: User[]): Action => ({
	label: "Invite",
	icon: Link2,
	question: `Create an invitation for ${listed(users.map(nameOf))}. A new invitation replaces any earlier invitation.`,
	fields: linkFields(users),
	run: async (entered) => {
		const links: Issued[] = [];
		const outcome = await eachRow(users, nameOf, "Invited", async (user) => void links.push(await issueLink(user, entered)));
		const shown = links.filter((link) => link.url);
		return (
			<div className="fields">
				{outcome}
				{links
					.filter((link) => link.delivery === "queued" || link.delivery === "failed")
					.map((link) => (
						<DeliveryNote key={link.username} link={link} />
					))}
				{shown.length > 0 && (
					<>
						<LinkTable links={shown} />
						<div className="buttons">
							<Print links={shown} />
						</div>
					</>
				)}
			</div>
		);
	},
});

// LinkTable has a line for each person, to be pasted into a spreadsheet.
export function LinkTable({ links }: { links: { username: string; url?: string; code?: string }[] }) {
	const asText = (name: string) => name.replace(/^[=+@-]/, "'$&"); // a spreadsheet would run it
	return <Snippet label={`${counted(links.length, "link")} to copy and pass on (shown only now)`} text={links.map(({ username, url, code }) => [asText(username), url, code].filter(Boolean).join("\t")).join("\n")} />;
}

const titleOf = (link: Issued) => (link.purpose === "invitation" ? "Set up your account" : "Choose a new password");

function DeliveryNote({ link }: { link: Issued }) {
	switch (link.delivery) {
		case "failed":
			return <Note tone="warn">The email to {link.sent_to} was not sent. {link.delivery_problem} Try again, or create a link and pass it on yourself.</Note>;
		case "queued":
			return <Note tone="warn">The email to {link.sent_to} has not been sent yet. {link.delivery_problem} Keystone keeps trying.</Note>;
		default:
			return <Note tone="good">The link was sent to {link.sent_to}.</Note>;
	}
}

export const IssuedLink = ({ link }: { link: Issued }) => (
	<>
		{link.warning && <Note tone="warn">{link.warning}</Note>}
		<LinkToPassOn link={link} />
	</>
);

function LinkToPassOn({ link }: { link: Issued }) {
	const { url, user } = link;
	if (!url) {
		return <DeliveryNote link={link} />;
	}
	const letter = `subject=${encodeURIComponent(titleOf(link))}&body=${encodeURIComponent(`Your username is ${link.username}. This link works once, until ${exactly(link.expires_at)}:\r\n\r\n${url}`)}`;
	return (
		<Note tone="good">
			<p>
				Give this link to {nameOf(user)} in a safe way. The link is shown only now. It can be used once, until {exactly(link.expires_at)}.
			</p>
			<Secret text={url} label="Link" />
			<TypedCode of={link} />
			<QRCode svg={link.qr_svg} />
			<div className="buttons">
				<Print links={[link]} />
				{user.email && !user.email_in_doubt && (
					<a className="button" href={`mailto:${encodeURIComponent(user.email).replace("%40", "@")}?${letter}`}>
						<Mail aria-hidden />
						Write an email
					</a>
				)}
			</div>
		</Note>
	);
}

// TypedCode is the way in for somebody who has the link on paper, or hears it on the phone.
export function TypedCode({ of: { code, code_url: page } }: { of: { code?: string; code_url?: string } }) {
	return code ? (
		<p>
			Or open {page} and enter the code <strong className="typed-code">{code}</strong>
		</p>
	) : null;
}

// QRCode takes the shapes out of the server's document. The console's policy lets no markup into the page.
export function QRCode({ svg = "" }: { svg?: string }) {
	const paths = [...svg.matchAll(/<path (?:fill="([^"]*)" )?d="([^"]*)"/g)];
	return (
		<svg className="qr" viewBox={svg.match(/viewBox="([^"]*)"/)?.[1]} shapeRendering="crispEdges" role="img" aria-label="The link as a QR code">
			{paths.map(([, fill = "#000", shape]) => (
				<path key={shape} fill={fill} d={shape} />
			))}
		</svg>
	);
}

// Print prints a page for each link.
function Print({ links }: { links: Issued[] }) {
	const pages = links.map((link) => <Sheet key={link.username} of={link} name={nameOf(link.user)} />);
	return <PrintButton>{pages}</PrintButton>;
}

type Printable = Pick<Schemas["SetupLink"], "sheet" | "url" | "qr_svg" | "code" | "code_url">;

// Sheet is a printed link in its reader's language.
export function Sheet({ of: link, name }: { of: Printable; name?: string }) {
	const { sheet } = link;
	return (
		<article lang={sheet?.language} dir={sheet?.direction}>
			<h1>{sheet?.heading}</h1>
			{name && <p>{name}</p>}
			{sheet?.recipient && <p>{sheet.recipient}</p>}
			{link.code && (
				<p>
					{sheet?.above_code} <strong className="typed-code">{link.code}</strong>
				</p>
			)}
			<p>{sheet?.above_link}</p>
			<QRCode svg={link.qr_svg} />
			<code>{link.url}</code>
			<p>{sheet?.terms}</p>
		</article>
	);
}

// PrintButton is a button. While it is there, the browser prints its children instead of the console.
export function PrintButton({ children }: { children: ReactNode }) {
	return (
		<>
			<button type="button" onClick={() => print()}>
				<Printer aria-hidden />
				Print
			</button>
			{createPortal(<div className="printout">{children}</div>, document.body)}
		</>
	);
}
