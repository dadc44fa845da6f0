import { type Entered, Field } from "../ui/form";

// ReasonField asks why somebody gets a role or a group.
export function ReasonField({ entered }: { entered?: string }) {
	return <Field label="Reason" name="reason" maxLength={300} defaultValue={entered} hint="Optional. The audit log keeps this text, even after the person's account is deleted." />;
}

export const reasonOf = (entered: Entered) => entered.text("reason") || undefined;
