import { Fragment, type ReactNode, useEffect, useId, useRef, useState } from "react";
import { patiently, refusal, type Schemas } from "../api/client";
import { type Change, Conflict } from "./conflict";
import { Entered, Form } from "./form";
import { field, isSame, merged, whatStayed } from "./merge";
import { Note, Receipt } from "./state";

// Versioned is a row with the version by which a change says what it is based on. Without one, the row is read again before it is saved.
export interface Versioned<T> {
	row: T;
	version?: string;
}

interface Edited<T> {
	start: Versioned<T>; // the form follows it until somebody touches the form
	latest: () => Promise<Versioned<T>>;
	read: (entered: Entered) => Partial<T>; // what the form says
}

// Fields must show all that the row has, also a secret: after a conflict, they start again from a row with both people's changes.
// beforeConflict is what the form said until then.
type Fields<T> = (row: T, beforeConflict?: Partial<T>) => ReactNode;

// Round is what the fields have last started from.
interface Round<T> {
	number: number;
	base: Versioned<T>;
	ours?: Partial<T>; // unsaved changes, merged into those of somebody else
	theirs?: Change[];
	beforeConflict?: Partial<T>;
}

const stampOf = ({ row, version }: Versioned<unknown>) => version ?? JSON.stringify(row);

const pick = <T extends object>(row: T, names: string[]) => Object.fromEntries(names.map((name) => [name, field(row, name)])) as T;

// useEdit merges what is entered in a form with what somebody else saves in the meantime.
export function useEdit<T extends object>({ start, latest, read }: Edited<T>) {
	const form = useRef<HTMLFormElement>(null);
	const [{ number, base, ours = {}, theirs, beforeConflict }, setRound] = useState<Round<T>>({ number: 0, base: start });
	const [isTouched, setTouched] = useState(false);
	const restart = (from: Versioned<T>) => {
		setRound({ number: number + 1, base: from });
		setTouched(false);
	};

	const [seen, see] = useState(stampOf(start));
	if (stampOf(start) !== seen) {
		see(stampOf(start));
		if (!isTouched && stampOf(start) !== stampOf(base)) {
			restart(start);
		}
	}

	// Changes are measured against the untouched form. Else a value that it rounds or has no field for would count as changed.
	const untouched = useRef<Partial<T>>(undefined);
	useEffect(() => {
		try {
			untouched.current = read(new Entered(form.current!));
		} catch {
			untouched.current = undefined; // the form is not valid as it stands
		}
	}, [number]);

	const changesIn = (entered: Entered): Partial<T> => {
		const here = read(entered);
		const differs = (name: string, from: object) => !isSame(field(here, name), field(from, name), entered.hasLines(name));
		const isEdited = (name: string) => name in ours || differs(name, untouched.current ?? base.row);
		return pick(here, Object.keys(here).filter((name) => isEdited(name) && differs(name, base.row)));
	};

	// attempt returns nothing if somebody else has changed the same form. It then shows both changes, for the next attempt to save.
	const attempt = async <R,>(entered: Entered, save: (changed: Partial<T>, version?: string) => Promise<R>): Promise<{ result: R } | undefined> => {
		const changed = changesIn(entered);
		try {
			if (base.version) {
				return { result: await save(changed, base.version) };
			}
		} catch (error) {
			if (refusal(error)?.error !== "precondition_failed") {
				throw error;
			}
		}

		const now = await latest();
		const here = read(entered);
		const names = Object.keys(here).filter((name) => !isSame(field(now.row, name), field(base.row, name), entered.hasLines(name)));
		if (names.length === 0) {
			return { result: await save(changed, now.version) };
		}

		const contested = names.filter((name) => name in changed);
		const both = contested.map((name) => [name, merged(field(base.row, name), field(now.row, name), field(changed, name))]);
		setRound({
			number: number + 1,
			base: now,
			ours: { ...changed, ...Object.fromEntries(both) },
			theirs: names.map((name) => ({ name, label: entered.labelOf(name), value: field(now.row, name), isContested: name in changed })),
			beforeConflict: here,
		});
		return undefined;
	};

	return {
		form: { ref: form, isTouched, touch: () => setTouched(true) },
		fields: (render: Fields<T>) => <Fragment key={number}>{render({ ...base.row, ...ours }, beforeConflict)}</Fragment>,
		conflict: theirs && <Conflict changes={theirs} />,
		base,
		attempt,
		restart,
	};
}

export type Edit<T extends object> = ReturnType<typeof useEdit<T>>;

interface EditProps<T, R> extends Edited<T> {
	save: (changed: Partial<T>, version: string | undefined, entered: Entered) => Promise<R>;
	done?: (result: R) => void;
	cancel?: () => void; // a form without it stays, and shows the row as it was saved
	children: Fields<T>;
}

// EditForm sends only what was changed.
export function EditForm<T extends object, R>({ start, latest, read, save, done, cancel, children }: EditProps<T, R>) {
	const edit = useEdit({ start, latest, read });
	const [stayed, setStayed] = useState<ReturnType<typeof whatStayed>>();
	const send = async (entered: Entered) => {
		setStayed(undefined);
		let sent: Partial<T> = {};
		const saved = await edit.attempt(entered, (changed, version) => save((sent = changed), version, entered));
		if (!saved || cancel) {
			return saved;
		}

		const now = await patiently(latest).catch(() => undefined);
		if (!now) { // the change is saved, although the row can't be read at the moment
			edit.restart({ row: { ...edit.base.row, ...sent } });
			return saved;
		}

		const outcome = whatStayed(edit.base.row, sent, now.row);
		edit.restart(now);
		setStayed(outcome);
		return { ...saved, isUnchanged: outcome.everything };
	};
	return (
		<Form {...edit.form} submit="Save" cancel={cancel} isSaved={Boolean} done={(saved) => saved && !("isUnchanged" in saved && saved.isUnchanged) && done?.(saved.result)} send={send}>
			{edit.fields(children)}
			{edit.conflict}
			{stayed?.everything && !edit.form.isTouched && <Note>Nothing has changed.</Note>}
			{stayed && stayed.entries.length > 0 && !edit.form.isTouched && <Note tone="warn">Keystone kept {stayed.entries.join(", ")}, which can't be removed here.</Note>}
		</Form>
	);
}

// Editable is a row that a page shows, with the ways to read and change it.
export interface Editable<T> extends Versioned<T> {
	latest: () => Promise<Versioned<T>>;
	save: (changed: Partial<T>, version?: string) => Promise<{ effective?: Schemas["Effective"] }>;
	allowed: boolean; // to change it
}

interface CardProps<T> {
	title: string;
	of: Editable<T>;
	read: (entered: Entered) => Partial<T>;
	children: Fields<T>;
}

const focus = (element: HTMLElement | null) => element?.focus();

// EditCard is a form that stays on its page.
export function EditCard<T extends object>({ title, of, read, children }: CardProps<T>) {
	const id = useId();
	const [saved, setSaved] = useState<{ effective?: Schemas["Effective"] }>();
	const hideReceipt = () => setSaved(undefined);
	return (
		<section className="card" aria-labelledby={id}>
			<header>
				<h2 id={id}>{title}</h2>
			</header>
			<fieldset className="body form" disabled={!of.allowed} onInput={hideReceipt} onClick={hideReceipt}>
				<EditForm key={String(of.allowed)} start={of} latest={of.latest} read={read} save={of.save} done={setSaved}>
					{children}
				</EditForm>
				{saved && (
					<div ref={focus} tabIndex={-1}>
						<Receipt effective={saved.effective}>Saved.</Receipt>
					</div>
				)}
			</fieldset>
		</section>
	);
}
