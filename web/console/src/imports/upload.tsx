import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { Link } from "wouter";
import { call, must, refusal, type Schemas } from "../api/client";
import { base64Of } from "../ui/file";
import { Check, Field, Select } from "../ui/form";
import { Card } from "../ui/page";
import { Note, Trouble } from "../ui/state";
import { counted } from "../ui/time";
import { useUnsaved } from "../ui/unsaved";
import { EncodingChoice } from "./encoding";
import { Report } from "./report";

type Options = Pick<Schemas["ImportFileRequest"], "name" | "on_conflict" | "encoding" | "date_order" | "columns" | "ignore_unknown_status" | "verify_addresses" | "administrators" | "most_suspended" | "suspend_missing" | "take_over">;

interface Upload {
	file: File;
	options: Options;
	dry: boolean;
}

const largest = 16 * 1024 * 1024;

async function send({ file, options: { name, on_conflict, encoding, date_order, columns, ignore_unknown_status, verify_addresses, administrators, most_suspended, suspend_missing, take_over }, dry }: Upload) {
	if (file.size > largest) {
		throw { error_description: "The file is larger than 16 MB. Import it on the command line: keystone import --from FILE" };
	}
	return must(call.POST("/api/v1/admin/import/file", { body: { name, on_conflict, encoding, date_order, columns, ignore_unknown_status, verify_addresses, administrators, most_suspended, suspend_missing, take_over, file_name: file.name, content: await base64Of(file), dry_run: dry } }));
}

const isAboutColumns = (error: unknown) => refusal(error)?.details?.some(({ field }) => field === "columns");

// UploadCard imports a file, and only with the options whose preview is on the screen.
export function UploadCard() {
	const [file, setFile] = useState<File>();
	const [options, setOptions] = useState<Options>({});
	const [last, setLast] = useState<Schemas["ImportFileReport"]>(); // its columns stay in sight while a change of them is tried
	const sending = useMutation({ mutationFn: send, onSuccess: setLast });
	const report = sending.data;
	const preview = (file: File | undefined, options: Options, afterward?: Parameters<typeof sending.mutate>[1]) => {
		setFile(file);
		setOptions(options);
		return file ? sending.mutate({ file, options, dry: true }, afterward) : sending.reset();
	};
	// The corrected file is read like the last one. Permissions, such as that to suspend people, are given for one file only.
	const choose = (file: File | undefined) => {
		const { columns, date_order } = options;
		// Another list has other columns, so it keeps only the choices for the columns that it has.
		const keepSharedChoices = (report: Schemas["ImportFileReport"]) => {
			const shared = Object.entries(columns ?? {}).filter(([chosen]) => report.columns?.some(({ header }) => header === chosen));
			return shared.length > 0 && preview(file, { columns: Object.fromEntries(shared), date_order });
		};
		setLast(undefined);
		preview(file, { columns, date_order }, { onError: (error) => columns && isAboutColumns(error) && preview(file, { date_order }, { onSuccess: keepSharedChoices }) });
	};
	const importing = sending.isPending && !sending.variables.dry;
	const imported = report && !report.dry_run;
	const hasChoices = Object.values(options).some(Boolean) && !(imported && report.finished);
	useUnsaved(hasChoices);
	const unknownStatus = refusal(sending.error)?.details?.some(({ field }) => field === "ignore_unknown_status");
	const invalidText = refusal(sending.error)?.details?.some(({ field }) => field === "encoding");
	const refusesColumns = !last && isAboutColumns(sending.error);
	const unreadDates = last?.notes.some(({ field, outcome }) => ["expires_at", "blocked_until", "valid_from", "password_expires_at"].includes(field ?? "") && outcome === "refused");
	const namesProtected = last?.notes.some(({ rule }) => rule === "protected");
	const changes = report?.counts.some(({ created, updated, suspended = 0, restricted = 0 }) => created + updated + suspended + restricted > 0);
	const { at_brake = 0, suspended = 0 } = last?.counts.find(({ kind }) => kind === "user") ?? {};
	return (
		<Card title="Import a file">
			<fieldset className="fields" disabled={importing}>
				<Field
					label="File"
					name="content"
					type="file"
					hint="CSV, Excel, JSON, LDIF, htpasswd, or a file from Keycloak, Auth0 or Authelia, up to 16 MB. You see a preview first."
					onClick={(event) => {
						event.currentTarget.value = ""; // so that the same file, corrected, counts as a change
						preview(undefined, options);
					}}
					onChange={({ target }) => choose(target.files?.[0])}
				/>
				{file && !imported && <OptionFields key={`${file.name} ${file.lastModified}`} options={options} report={last} change={(changed) => preview(file, { ...options, ...changed })} />}
			</fieldset>
			{sending.isPending && (
				<p role="status" aria-busy="true">
					{importing ? "Importing…" : "Reading the file…"}
				</p>
			)}
			{sending.isError && <Trouble error={sending.error} again={() => preview(file, options)} />}
			{file && !imported && (invalidText || options.encoding) && <EncodingChoice file={file} value={options.encoding} disabled={importing} choose={(encoding) => preview(file, { ...options, encoding })} />}
			{file && refusesColumns && options.columns && (
				<div className="buttons">
					<button type="button" onClick={() => preview(file, {})}>
						Forget my choices of columns
					</button>
				</div>
			)}
			{file && refusesColumns && (
				<Select
					label="If the file has no header: the column with usernames"
					name="username_column"
					options={letters}
					value={Object.keys(options.columns ?? {})[0] ?? ""}
					onChange={({ target }) => preview(file, { ...options, columns: target.value ? { [target.value]: "username" } : undefined })}
				/>
			)}
			{file && !imported && (unreadDates || options.date_order) && (
				<Select
					label="How to read a date such as 3/4/2031"
					name="date_order"
					options={dateOrders}
					value={options.date_order ?? ""}
					disabled={importing}
					onChange={({ target }) => preview(file, { ...options, date_order: target.value || undefined })}
				/>
			)}
			{file && !imported && (unknownStatus || options.ignore_unknown_status) && (
				<Check
					label="Import anyway, even if accounts lose their restrictions"
					name="ignore_unknown_status"
					hint="A column in the file looks like a restriction, such as an account status or a second factor. If you ignore it, disabled accounts may be imported as enabled, and the password alone may sign people in. To keep the restriction, select a field for the column under “What the columns mean” instead."
					checked={options.ignore_unknown_status ?? false}
					disabled={importing}
					onChange={({ target }) => preview(file, { ...options, ignore_unknown_status: target.checked })}
				/>
			)}
			{file && !imported && (Boolean(last?.unverified_addresses) || options.verify_addresses) && (
				<Check
					label="Mark all email addresses as confirmed"
					name="verify_addresses"
					hint="Turn this on only if you trust the email addresses in the file. Many applications refuse people whose email address is not confirmed. Websites that use forward authentication don't receive unconfirmed email addresses."
					checked={options.verify_addresses ?? false}
					disabled={importing}
					onChange={({ target }) => preview(file, { ...options, verify_addresses: target.checked })}
				/>
			)}
			{file && !imported && (namesProtected || options.administrators) && (
				<Check
					label="Add people to protected roles and groups"
					name="administrators"
					hint="The file names a role or group that is protected in Keystone, such as a group of administrators. Turn this on only if these people should get that access."
					checked={options.administrators ?? false}
					disabled={importing}
					onChange={({ target }) => preview(file, { ...options, administrators: target.checked })}
				/>
			)}
			{file && !imported && (Boolean(last?.missing) || options.suspend_missing) && (
				<Check
					label="Suspend the people who are missing in this file"
					name="suspend_missing"
					hint="Turn this on only if the file has everybody. They lose access until you import their rows again."
					checked={options.suspend_missing ?? false}
					disabled={importing}
					onChange={({ target }) => preview(file, { ...options, suspend_missing: target.checked })}
				/>
			)}
			{file && !imported && (Boolean(last?.uncovered) || options.take_over) && (
				<Check
					label="Move the people of other imports into this import"
					name="take_over"
					hint="Turn this on only if this file is their main list. Otherwise it can only add them to groups, fill their empty fields and disable them."
					checked={options.take_over ?? false}
					disabled={importing}
					onChange={({ target }) => preview(file, { ...options, take_over: target.checked })}
				/>
			)}
			{file && report && Boolean(report.skipped_removals) && (
				<Note tone="warn">
					This file has under half of the people of the import “{report.source}”, so it takes no role or group away. If it is another list, give it its own name under “More options”.{" "}
					<button type="button" onClick={() => preview(file, { ...options, name: report.source })}>
						Preview the removals
					</button>
				</Note>
			)}
			{report && at_brake > 0 && <Note tone="warn">So many rows are unreadable or missing that it looks like a mistake. {at_brake} of these people keep their access. Correct the file, or choose to suspend them.</Note>}
			{file && (at_brake > 0 || (!imported && Boolean(options.most_suspended))) && (
				<Check
					label={options.suspend_missing ? "Suspend everybody whose row is missing or can't be read" : "Suspend everybody whose row can't be read"}
					name="most_suspended"
					hint="They lose access at once. If you import valid rows within 30 days, their API keys and device passwords work again."
					checked={Boolean(options.most_suspended)}
					disabled={importing}
					onChange={({ target }) => preview(file, { ...options, most_suspended: target.checked ? at_brake + suspended : undefined })}
				/>
			)}
			{report && <Outcome report={report} />}
			{file && report?.earlier_import && (
				<Note tone="warn">
					Some usernames in this file belong to people of an earlier import. If these are the same people, give this import the same name as the earlier import.{" "}
					<button type="button" onClick={() => preview(file, { ...options, name: report.earlier_import })}>
						Update the earlier import “{report.earlier_import}”
					</button>
				</Note>
			)}
			{report && <Report report={report} />}
			{file && report && (report.dry_run ? changes : !report.finished) && (
				<div className="buttons">
					<button type="button" className="primary" onClick={() => sending.mutate({ file, options, dry: false })}>
						{report.dry_run ? "Import" : "Continue"}
					</button>
				</div>
			)}
		</Card>
	);
}

// lossesByRefusedRows is empty if the refused rows change nothing.
function lossesByRefusedRows({ counts, missing, dry_run: planned }: Schemas["ImportFileReport"]): string {
	const sum = (effect: "suspended" | "restricted") => counts.reduce((total, one) => total + (one[effect] ?? 0), 0);
	const [suspended, restricted] = [sum("suspended"), sum("restricted")];
	const sentences = [
		suspended > 0 && `Keystone ${planned ? "will suspend" : "has suspended"} ${counted(suspended, "person", "people")} whose row can't be read${missing ? " or is missing" : ""}.`,
		restricted > 0 && `${counted(restricted, "refused row")} ${planned ? "will still take" : "still took"} something away, such as an email address, a role or a group.`,
	];
	return sentences.filter(Boolean).join(" ");
}

function Outcome({ report }: { report: Schemas["ImportFileReport"] }) {
	const losses = lossesByRefusedRows(report);
	if (report.dry_run) {
		return (
			<>
				<Note>This is a preview. Nothing has been imported yet.</Note>
				{losses && <Note tone="warn">{losses}</Note>}
			</>
		);
	}
	const refused = report.counts.reduce((sum, counts) => sum + counts.refused, 0);
	if (report.finished && !report.resumed && report.counts.every((counts) => counts.refused === counts.read)) {
		return <Note tone="bad">{losses ? `Every row was refused. ${losses}` : "Nothing was imported, because every row was refused."} Correct the rows, and import the file again.</Note>;
	}
	return report.finished ? (
		<Note tone={refused > 0 || report.skipped_removals ? "warn" : "good"}>
			{refused > 0 ? `The file was imported, except for the refused rows below. ${losses} Correct the rows, and import the file again.` : "The file was imported."}{" "}
			{report.without_password > 0 ? <Link href="/users?state=no-password">Select and invite the people who have no password</Link> : <Link href="/users">Show the people</Link>}
		</Note>
	) : (
		<Note tone="warn">The import stopped before the end of the file. Choose “Continue” to import the rest.</Note>
	);
}

const letters = ["", ..."ABCDEFGHIJKLMNOPQRSTUVWXYZ"].map((letter): [string, string] => [letter, letter || "Choose a column"]);

const dateOrders: [string, string][] = [
	["", "Choose the order of day and month"],
	["mdy", "Month first: March 4, 2031"],
	["dmy", "Day first: 3 April 2031"],
];

const conflicts: [string, string][] = [
	["skip", "Leave the row out"],
	["rename", "Import the row under another name"],
	["fail", "Stop the import"],
];

function OptionFields({ options, report, change }: { options: Options; report?: Schemas["ImportFileReport"]; change: (changed: Options) => void }) {
	const typed = (name: "name" | "encoding") => ({ name, onBlur: ({ target }: { target: HTMLInputElement }) => target.value.trim() !== (options[name] ?? "") && change({ [name]: target.value.trim() }) });
	return (
		<>
			{report?.columns && (
				<fieldset className="several">
					<legend>What the columns mean</legend>
					<div className="pair">
						{report.columns.map(({ header, field }, i) => {
							const attribute = `attributes.${header.trim().toLowerCase().replace(/[^a-z0-9]+/g, "_").replace(/^_|_$/g, "") || `column_${i + 1}`}`;
							const value = options.columns?.[header] ?? field;
							const meanings = [...new Set(["", ...(report.fields ?? []), attribute, value])].map((name): [string, string] => [name, name || "Ignore"]);
							return <Select key={i} label={header || "No header"} name="columns" options={meanings} value={value} onChange={({ target }) => change({ columns: { ...options.columns, [header]: target.value } })} />;
						})}
					</div>
				</fieldset>
			)}
			<details>
				<summary>More options</summary>
				<div className="fields pair">
					<Select label="If a username, email address or other name is already in use" name="on_conflict" options={conflicts} value={options.on_conflict ?? "skip"} onChange={({ target }) => change({ on_conflict: target.value as Options["on_conflict"] })} />
					<Field label="Name of the import" key={options.name} defaultValue={options.name} placeholder={report?.source} hint="Enter a new name for a second list of the same people, or the name of an earlier import to continue it." {...typed("name")} />
					<Field label="Encoding" key={`encoding ${options.encoding}`} defaultValue={options.encoding} placeholder={report?.encoding} hint="The name of an encoding other than UTF-8, such as windows-1257 or cp850." {...typed("encoding")} />
				</div>
			</details>
		</>
	);
}
