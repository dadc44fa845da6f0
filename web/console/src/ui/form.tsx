import { useMutation } from "@tanstack/react-query";
import { createContext, type InputHTMLAttributes, type ReactNode, type RefObject, type SelectHTMLAttributes, useContext, useEffect, useId, useRef, useState } from "react";
import { refusal } from "../api/client";
import { Unconfirmed } from "./outage";
import { ignoreHeldEnter } from "./repeat";
import { Note, Trouble } from "./state";
import { useDraft } from "./unsaved";

// Faults are what the API says about single fields, by their names.
const Faults = createContext<Record<string, string>>({});

export const useFault = (name: string) => useContext(Faults)[name];

interface FormProps<T> {
	submit: string; // what the button says
	send: (entered: Entered) => Promise<T>;
	done?: (result: T) => void;
	cancel?: () => void;
	isSaved?: (result: T) => boolean; // false if what was entered is still needed, as after a preview
	success?: string; // is shown until the form is changed or sent again
	ref?: RefObject<HTMLFormElement | null>;
	isTouched?: boolean; // false again after the fields have started anew, with nothing unsaved
	touch?: () => void; // somebody uses the form
	children: ReactNode;
}

// Form sends what was entered and shows what the API says about it, at the fields.
export function Form<T>({ submit, send, done, cancel, isSaved = () => true, success, ref, isTouched, touch, children }: FormProps<T>) {
	const ownRef = useRef<HTMLFormElement>(null);
	const form = ref ?? ownRef;
	const buttons = useRef<HTMLDivElement>(null);
	const { draft, watching } = useDraft(form);
	useEffect(() => {
		if (isTouched === false) {
			draft.forget();
		}
	}, [draft, isTouched]);
	const [isChanged, setChanged] = useState(false); // since it was sent
	const sending = useMutation({
		mutationFn: send,
		onSuccess: (result) => {
			if (isSaved(result)) {
				draft.forget();
			}
			done?.(result);
		},
		onSettled: draft.settle,
	});
	const discard = () => {
		draft.forget();
		cancel?.();
	};
	const anyway = isChanged ? undefined : anywayOf(sending.error); // after a change, the check has to run again
	const details = refusal(sending.error)?.details ?? [];
	const faults: Record<string, string> = {};
	for (const { field, message } of details) {
		faults[field] = field in faults ? `${faults[field]} ${said(message)}` : said(message);
	}
	// What is said at the fields need not be said again below.
	const elsewhere = details.length === 0 || details.some(({ field }) => !form.current?.querySelector(`[data-shows-fault="${CSS.escape(field)}"]`));
	useEffect(() => {
		// A question or a note about the attempt appears above the buttons, and may push them out of sight.
		if (sending.isError || sending.isSuccess) {
			buttons.current?.scrollIntoView({ block: "nearest" });
		}
		if (sending.isError && form.current) {
			focusFirstFault(form.current);
		}
	}, [sending.isError, sending.isSuccess]);
	return (
		<form
			ref={form}
			{...watching}
			onFocus={touch}
			onPointerDown={touch}
			onInput={touch}
			onChange={() => setChanged(true)}
			onKeyDown={ignoreHeldEnter}
			onSubmit={(event) => {
				event.preventDefault();
				if (draft.send()) {
					setChanged(false);
					const { submitter } = event.nativeEvent as SubmitEvent;
					sending.mutate(new Entered(event.currentTarget, submitter?.dataset.anyway !== undefined));
				}
			}}
		>
			<Faults value={faults}>{children}</Faults>
			{sending.isPending && <Unconfirmed />}
			{sending.isError && elsewhere && <Trouble error={sending.error} />}
			{success && sending.isSuccess && !isChanged && <Note tone="good">{success}</Note>}
			<div ref={buttons} className="buttons">
				<button type="submit" className="primary" disabled={sending.isPending}>
					{submit}
				</button>
				{anyway && (
					<button type="submit" data-anyway>
						{anyway}
					</button>
				)}
				{cancel && (
					<button type="button" onClick={discard}>
						Cancel
					</button>
				)}
			</div>
		</form>
	);
}

// focusFirstFault goes to the first refused field, or else to the message about a group of fields or the whole form.
function focusFirstFault(form: HTMLFormElement): void {
	const field = form.querySelector<HTMLElement>("[aria-invalid=true]");
	const fault = field ?? form.querySelector<HTMLElement>("[role=alert]");
	if (!fault) {
		return;
	}

	const folded = fault.closest("details");
	if (folded) {
		folded.open = true;
	}

	if (!field) {
		fault.tabIndex = -1;
	}
	fault.focus();
	(fault.closest(".field") ?? fault).scrollIntoView({ block: "nearest" });
}

// said makes a sentence of what the API says about a field, whose name stands above it: "must use https://" becomes "Must use https://.".
function said(text: string): string {
	return `${text.charAt(0).toUpperCase()}${text.slice(1)}${text.endsWith(".") ? "" : "."}`;
}

// invalid is a fault that the console finds itself, in the form in which the API tells one.
export const invalid = (field: string, message: string) => ({ error_description: "Check what you have entered.", details: [{ field, message }] });

// objection is a failed check that somebody may overrule, with a button that has the label anyway. See Entered.isAnyway.
export const objection = (description: string, anyway: string) => ({ error_description: description, anyway });

export const anywayOf = (error: unknown) => (error as { anyway?: string } | null)?.anyway;

// Entered is what a form has.
export class Entered {
	private data: FormData;
	constructor(
		private form: HTMLFormElement,
		readonly isAnyway = false, // the form was sent with the button that overrules an objection
	) {
		this.data = new FormData(form);
	}
	// labelOf is what a field is called.
	labelOf(name: string): string {
		const [first] = this.fields(name);
		const legend = first?.closest("fieldset[name]")?.querySelector("legend");
		return (legend ?? first?.labels?.[0])?.textContent ?? name;
	}
	// hasLines is whether a list is entered as lines, whose order somebody can change.
	hasLines(name: string): boolean {
		return this.fields(name).some((field) => field instanceof HTMLTextAreaElement);
	}
	private fields(name: string): (HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement)[] {
		return [...this.form.querySelectorAll<HTMLInputElement>(`[name="${CSS.escape(name)}"]:not([type="hidden"])`)];
	}
	text(name: string): string {
		return String(this.data.get(name) ?? "").trim();
	}
	// secret is a text as it was typed.
	secret(name: string): string {
		return String(this.data.get(name) ?? "");
	}
	// has is whether the form has such a field. One of unchecked boxes does not count.
	has(name: string): boolean {
		return this.data.has(name);
	}
	checked(name: string): boolean {
		return this.data.has(name);
	}
	all(name: string): string[] {
		return this.data.getAll(name).map(String);
	}
	// words is a list of values that never contain a comma, so that people can use one between them.
	words(name: string): string[] {
		return this.lines(name).flatMap((line) => line.split(/\s*,\s*/).filter(Boolean));
	}
	// spaced is a list of values that contain neither a comma nor a space.
	spaced(name: string): string[] {
		return this.words(name).flatMap((text) => text.split(/\s+/));
	}
	lines(name: string): string[] {
		return this.text(name)
			.split("\n")
			.map((line) => line.trim())
			.filter(Boolean);
	}
	// pairs is what a table of names and values says. Rows without either are left out.
	pairs(name: string): Record<string, string> {
		const values = this.all(`${name}.value`);
		const rows = this.all(`${name}.key`)
			.map((key, i): [string, string] => [key.trim(), values[i] ?? ""])
			.filter(([key, value]) => key || value);
		const twice = rows.find(([key], i) => rows.findIndex(([other]) => other === key) < i);
		if (twice) {
			throw invalid(name, `“${twice[0]}” is listed twice`);
		}
		return Object.fromEntries(rows);
	}
	// file is undefined where none was chosen.
	file(name: string): File | undefined {
		const file = this.data.get(name);
		if (!(file instanceof File) || !file.name) {
			return undefined;
		}
		if (file.size === 0) {
			throw invalid(name, "this file is empty");
		}
		return file;
	}
	// time is what a field for date and time says, as the API writes it. Undefined where it is empty.
	time(name: string): string | undefined {
		return this.text(name) ? new Date(this.text(name)).toISOString() : undefined;
	}
	number(name: string): number {
		return Number(this.text(name));
	}
}

interface Labelled {
	label: string;
	name: string;
	hint?: ReactNode;
}

function Labelled({ label, name, hint, children }: Labelled & { children: (attributes: object) => ReactNode }) {
	const id = useId();
	const fault = useFault(name);
	const described = [hint && `${id}-hint`, fault && `${id}-fault`].filter(Boolean).join(" ") || undefined;
	return (
		<div className="field" data-shows-fault={name}>
			<label htmlFor={id}>{label}</label>
			{children({ id, name, "aria-describedby": described, "aria-invalid": fault ? true : undefined })}
			{fault && (
				<p id={`${id}-fault`} className="small wrong">
					{fault}
				</p>
			)}
			{hint && (
				<p id={`${id}-hint`} className="hint">
					{hint}
				</p>
			)}
		</div>
	);
}

// A browser's own field for addresses refuses ödön@example.org, and rewrites anna@bücher.example.
const anyAddress = { type: "text", inputMode: "email", autoCapitalize: "none" } as const;

export function Field({ label, name, hint, ...input }: Labelled & InputHTMLAttributes<HTMLInputElement>) {
	return (
		<Labelled label={label} name={name} hint={hint}>
			{(attributes) => <input type="text" autoComplete="off" spellCheck={false} {...input} {...(input.type === "email" && anyAddress)} {...attributes} />}
		</Labelled>
	);
}

// Lines is a field with one value in each line.
export function Lines({ label, name, hint, values = [], placeholder }: Labelled & { values?: string[]; placeholder?: string }) {
	return (
		<Labelled label={label} name={name} hint={hint}>
			{(attributes) => <textarea rows={2} spellCheck={false} placeholder={placeholder} defaultValue={values.join("\n")} {...attributes} />}
		</Labelled>
	);
}

export function Select({ label, name, hint, options, ...select }: Labelled & SelectHTMLAttributes<HTMLSelectElement> & { options: [value: string, label: string][] }) {
	return (
		<Labelled label={label} name={name} hint={hint}>
			{(attributes) => (
				<select {...select} {...attributes}>
					{options.map(([value, text]) => (
						<option key={value} value={value}>
							{text}
						</option>
					))}
				</select>
			)}
		</Labelled>
	);
}

export function Check({ label, name, hint, ...input }: Labelled & InputHTMLAttributes<HTMLInputElement>) {
	const id = useId();
	const fault = useFault(name);
	const isAlone = input.value === undefined; // a group says a fault once for all its boxes
	return (
		<div className="check" data-shows-fault={isAlone ? name : undefined}>
			<input type="checkbox" id={id} name={name} aria-describedby={hint ? `${id}-hint` : undefined} {...input} />
			<label htmlFor={id}>{label}</label>
			{fault && isAlone && (
				<p className="small wrong" role="alert">
					{fault}
				</p>
			)}
			{hint && (
				<p id={`${id}-hint`} className="hint">
					{hint}
				</p>
			)}
		</div>
	);
}

interface GroupProps {
	legend: string;
	name: string;
	hint?: ReactNode;
	children: ReactNode;
}

// FieldGroup is several controls that together make one value.
export function FieldGroup({ legend, name, hint, children }: GroupProps) {
	const fault = useFault(name);
	return (
		<fieldset className="several" name={name} data-shows-fault={name}>
			<legend>{legend}</legend>
			{hint && <p className="hint">{hint}</p>}
			{fault && (
				<p className="small wrong" role="alert">
					{fault}
				</p>
			)}
			{children}
		</fieldset>
	);
}

// Several lets somebody choose any number of a few things. For many, there is Picker.
export function Several({ legend, name, options, chosen, hint }: { legend: string; name: string; options: { value: string; label: string; about?: string }[]; chosen: string[]; hint?: string }) {
	return (
		<FieldGroup legend={legend} name={name} hint={hint}>
			{options.map(({ value, label, about }) => (
				<Check key={value} name={name} value={value} label={label} hint={about} defaultChecked={chosen.includes(value)} />
			))}
		</FieldGroup>
	);
}
