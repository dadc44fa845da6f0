import { useMutation } from "@tanstack/react-query";
import { useEffect, useRef, useState } from "react";
import { withoutReads } from "../api/client";
import { PersonLoses, type Planned, WhoLoses } from "../api/loss";
import type { Action } from "./action";
import { anywayOf, Entered } from "./form";
import { type Menu, MenuChoices, choicesOf } from "./menu";
import { Unconfirmed } from "./outage";
import { ignoreHeldEnter } from "./repeat";
import { Trouble } from "./state";
import { useDraft } from "./unsaved";

// Question asks before an action, and shows who would lose access by it.
function Question({ action: { question, fields, loss, consequences } }: { action: Action }) {
	const [chosen, choose] = useState<Planned>();
	const planned = typeof loss === "function" ? chosen : loss;
	const onePerson = planned?.kind === "user" && Boolean(planned.name);
	const follow = ({ currentTarget }: { currentTarget: HTMLElement | null }) => {
		const form = currentTarget?.closest("form");
		if (form && typeof loss === "function") {
			setTimeout(() => choose(loss(new Entered(form)))); // after the field has rendered its new value
		}
	};
	const fieldsBox = useRef<HTMLDivElement>(null);
	useEffect(() => follow({ currentTarget: fieldsBox.current }), []); // an empty field can be an answer too
	return (
		<>
			<p>
				{question}
				{planned && !onePerson && !fields && <WhoLoses {...planned} />}
			</p>
			{fields && (
				<div ref={fieldsBox} className="fields" onChange={follow}>
					{fields}
				</div>
			)}
			{planned && onePerson && <PersonLoses planned={planned} more={consequences} />}
			{planned && !onePerson && fields && (
				<p>
					<WhoLoses {...planned} />
				</p>
			)}
		</>
	);
}

// Actions are buttons that ask in place, and say afterwards what came of it.
export function Actions({ actions, menus = [], done }: { actions: (Action | false | undefined)[]; menus?: Menu[]; done?: () => void }) {
	const offered = actions.filter((action) => !!action);
	const [label, ask] = useState<string>();
	const offeredMenus = menus.filter((menu) => choicesOf(menu).length > 0);
	const choosing = offeredMenus.find((menu) => menu.label === label);
	const asking = [...offered, ...menus.flatMap(choicesOf).map(({ action }) => action)].find((action) => action.label === label);
	const ownForm = useRef<HTMLFormElement>(null);
	const { draft, watching } = useDraft(ownForm);
	useEffect(draft.forget, [draft, label]);
	const running = useMutation({
		mutationFn: ({ action, form, isAnyway }: { action: Action; form: HTMLFormElement; isAnyway?: boolean }) => {
			const entered = new Entered(form, isAnyway);
			return action.danger ? withoutReads(() => action.run(entered)) : action.run(entered);
		},
		onSuccess: () => done?.(),
		onSettled: (_result, error, { action }) => {
			draft.settle();
			ask(error && action.fields ? action.label : undefined);
		},
	});
	const run = (action: Action, form: HTMLFormElement) => draft.send() && running.mutate({ action, form });
	const anyway = anywayOf(running.error);
	const begin = (action: Action, form: HTMLFormElement) => {
		running.reset();
		if (action.question) {
			ask(action.label);
		} else {
			ask(undefined);
			run(action, form);
		}
	};
	return (
		<>
			<div aria-live="polite">
				{running.isPending && <Unconfirmed />}
				{running.isError && <Trouble error={running.error} />}
				{running.data}
			</div>
			{offered.length + offeredMenus.length > 0 && (
				<form
					ref={ownForm}
					{...watching}
					onKeyDown={ignoreHeldEnter}
					onSubmit={(event) => {
						event.preventDefault();
						if (asking) {
							run(asking, event.currentTarget);
						}
					}}
				>
					{asking ? (
						<div key="ask" className="ask" role="group" aria-label={asking.label}>
							<Question action={asking} />
							<button type="submit" className={asking.danger ? "primary danger" : "primary"} disabled={running.isPending} autoFocus={!asking.fields}>
								{running.isPending ? "Working…" : asking.label}
							</button>
							<button type="button" disabled={running.isPending} onClick={() => ask(undefined)}>
								Cancel
							</button>
						</div>
					) : choosing ? (
						<MenuChoices menu={choosing} choose={begin} cancel={() => ask(undefined)} />
					) : (
						<div className="buttons">
							{offered.map((action) => (
								<button key={action.label} type="button" className={action.danger ? "danger" : undefined} disabled={running.isPending} onClick={(event) => begin(action, event.currentTarget.form!)}>
									<action.icon aria-hidden />
									{action.label}
								</button>
							))}
							{anyway && (
								<button type="button" onClick={() => draft.send() && running.mutate({ ...running.variables!, isAnyway: true })}>
									{anyway}
								</button>
							)}
							{offeredMenus.map((menu) => (
								<button key={menu.label} type="button" className={menu.danger ? "danger" : undefined} disabled={running.isPending} onClick={() => ask(menu.label)}>
									<menu.icon aria-hidden />
									{menu.label}
								</button>
							))}
						</div>
					)}
				</form>
			)}
		</>
	);
}
