import { type RefObject, useEffect, useState } from "react";
import type { AroundNavHandler } from "wouter";

// The console asks before it discards what somebody has entered: at a link, at the browser's Back button, and when the page is left.

type Watched = Pick<Draft, "form" | "isSending" | "isUnsaved">;

const drafts = new Set<Watched>();

// contentOf leaves out order and empty fields, because lists of choices load late and change with each search.
function contentOf(form: HTMLFormElement): string {
	const values = [...new FormData(form)].map(([name, value]) => [name, value instanceof File ? value.name : value]);
	return JSON.stringify(values.filter(([, value]) => value).toSorted());
}

// Draft is what a form holds that is not saved yet.
class Draft {
	private untouched?: string; // the form's content before somebody began
	isSending = false;

	constructor(readonly form: RefObject<HTMLFormElement | null>) {}

	begin = (): void => {
		this.untouched ??= contentOf(this.form.current!);
	};

	forget = (): void => {
		this.untouched = undefined;
	};

	// send tells whether the form may be sent: not while it is being sent already.
	send = (): boolean => !this.isSending && (this.isSending = true);

	settle = (): void => {
		this.isSending = false;
	};

	get isUnsaved(): boolean {
		return this.untouched !== undefined && this.form.current !== null && this.untouched !== contentOf(this.form.current);
	}
}

export const hasUnsavedDraft = () => [...drafts].some((draft) => draft.isUnsaved);

// useDraft watches a form, which must get the returned event handlers.
export function useDraft(form: RefObject<HTMLFormElement | null>) {
	const [draft] = useState(() => new Draft(form));
	useEffect(() => {
		drafts.add(draft);
		return () => void drafts.delete(draft);
	}, [draft]);
	return { draft, watching: { onFocusCapture: draft.begin, onPointerDownCapture: draft.begin, onKeyDownCapture: draft.begin } };
}

// useUnsaved is useDraft for choices that a screen keeps outside a form.
export function useUnsaved(isUnsaved: boolean): void {
	useEffect(() => {
		const draft = { form: { current: null }, isSending: false, isUnsaved };
		drafts.add(draft);
		return () => void drafts.delete(draft);
	}, [isUnsaved]);
}

export const mayDiscard = () => confirm("Discard what you have entered? It is not saved yet.");

// These parameters decide which forms a screen shows. Others, such as a search, leave the forms in place.
const viewParameters = ["open", "new", "id", "kind", "tab"];

function draftsEndedBy(from: URL, to: URL): Watched[] {
	if (from.pathname !== to.pathname) {
		return [...drafts];
	}
	if (viewParameters.every((name) => from.searchParams.get(name) === to.searchParams.get(name))) {
		return [];
	}

	const closing = document.querySelector("dialog.sheet") ?? document;
	return [...drafts].filter(({ form }) => closing.contains(form.current));
}

function mayGo(from: URL, to: URL): boolean {
	const ended = draftsEndedBy(from, to);
	const leadsToResult = ended.some((draft) => draft.isSending);
	return leadsToResult || !ended.some((draft) => draft.isUnsaved) || mayDiscard();
}

// askBeforeNavigating is for the router.
export const askBeforeNavigating: AroundNavHandler = (navigate, to, options) => {
	if (mayGo(new URL(location.href), new URL(to, location.href))) {
		navigate(to, options);
	}
};

// guardDrafts must be called before the router starts, so that it hears of the Back button first.
export function guardDrafts(onSharedComputer: () => boolean): void {
	let shown = new URL(location.href);
	const follow = () => (shown = new URL(location.href));
	addEventListener("pushState", follow); // the router sends these two events
	addEventListener("replaceState", follow);

	addEventListener("popstate", (event) => {
		if (mayGo(shown, new URL(location.href))) {
			follow();
		} else {
			event.stopImmediatePropagation();
			history.pushState(null, "", shown);
		}
	});

	addEventListener("beforeunload", (event) => {
		// On a shared computer, a question would hold up the automatic sign-out.
		if (!onSharedComputer() && hasUnsavedDraft()) {
			event.preventDefault();
		}
	});
}
