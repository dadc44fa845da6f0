import type { LucideIcon } from "lucide-react";
import type { ReactNode } from "react";
import type { Planned } from "../api/loss";
import type { Entered } from "./form";

export interface Action {
	label: string;
	icon: LucideIcon;
	danger?: boolean;
	question?: ReactNode; // that is asked before; it names what is concerned
	consequences?: string[]; // for one person, listed after those that the server previews
	fields?: ReactNode; // that are filled in with the answer
	// loss is the change as the server previews it. A function is asked again whenever a field changes.
	loss?: Planned | ((entered: Entered) => Planned | undefined);
	run: (entered: Entered) => Promise<ReactNode>; // returns what to say afterwards
}
