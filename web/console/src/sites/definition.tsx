import type { Schemas } from "../api/client";
import { clientSource, groupSource, roleSource } from "../api/sources";
import { Check, type Entered, Field, Lines, Select, invalid } from "../ui/form";
import { Picker } from "../ui/picker";

// A site and a profile are defined by the same fields.

type Selected = Schemas["SiteSelection"];
type Limits = Pick<Schemas["SiteProfile"], "all_roles" | "no_passwords" | "max_age" | "max_extension" | "emergency_extension" | "settings">;

const hour = 3600;
const day = 24 * hour;

export const pairLines = (pairs: Record<string, string> = {}) => Object.entries(pairs).map(([name, value]) => `${name}=${value}`);

// readPairs reads lines of the form NAME=VALUE.
export function readPairs(entered: Entered, field: string): Record<string, string> {
	const lines = entered.text(field).split("\n").filter((line) => line.trim());
	if (lines.some((line) => !line.includes("="))) {
		throw invalid(field, "must have NAME=VALUE on each line");
	}
	return Object.fromEntries(lines.map((line) => [line.slice(0, line.indexOf("=")).trim(), line.slice(line.indexOf("=") + 1).trim()]));
}

export const readSelected = (entered: Entered): Selected => ({
	groups: entered.all("groups"),
	roles: entered.all("roles"),
	clients: entered.all("clients"),
	admin_groups: entered.all("admin_groups"),
});

export const readLimits = (entered: Entered): Limits => ({
	max_age: Math.round(entered.number("max_age") * entered.number("unit")),
	max_extension: Math.round(entered.number("max_extension") * day),
	emergency_extension: Math.round(entered.number("emergency_extension") * day),
	all_roles: entered.checked("all_roles"),
	no_passwords: entered.checked("no_passwords"),
	settings: readPairs(entered, "settings"),
});

export function SelectedFields({ chosen }: { chosen?: Selected }) {
	return (
		<>
			<Picker legend="Groups" name="groups" source={groupSource} chosen={chosen?.groups} hint="Members of these groups get an account at the site. The accounts of Keystone administrators are never copied to a site." />
			<Picker legend="Roles" name="roles" source={roleSource} chosen={chosen?.roles} hint="People with one of these roles also get an account at the site." />
			<Picker legend="Applications" name="clients" source={clientSource} chosen={chosen?.clients} hint="Applications are sent without their secrets. The site creates its own secrets." />
			<details open={Boolean(chosen?.admin_groups.length)}>
				<summary>Administrators of the site</summary>
				<Picker legend="Admin groups" name="admin_groups" source={groupSource} chosen={chosen?.admin_groups} hint="Members of these groups become administrators of the site if they have an account there. To give them an account, also select their group or role above." />
			</details>
		</>
	);
}

export function LimitFields({ limits }: { limits?: Limits }) {
	const age = limits?.max_age ?? 14 * day;
	const unit = age % day === 0 ? day : hour;
	const days = { type: "number", min: 0, max: 90, step: "any", required: true };
	return (
		<>
			<div className="pair">
				<Field label="Maximum time without an update" name="max_age" type="number" min={0} step="any" required defaultValue={age / unit} hint="The site keeps working for this long without an update (feed) from this cluster. A revocation can therefore take this long to reach the site." />
				<Select
					label="Unit"
					name="unit"
					defaultValue={unit}
					options={[
						[String(day), "days"],
						[String(hour), "hours"],
					]}
				/>
			</div>
			<div className="pair">
				<Field label="Extra days offline with an extension code" name="max_extension" {...days} defaultValue={(limits?.max_extension ?? 14 * day) / day} hint="If the site can't get an update (feed), you can give the site's administrator an extension code, which keeps the site working for longer. Enter the maximum number of extra days, or 0 to turn extension codes off." />
				<Field label="Extra days offline in an emergency" name="emergency_extension" {...days} defaultValue={(limits?.emergency_extension ?? 0) / day} hint="If the site can't reach you at all, two of its administrators can agree to keep it working after its data has expired. They need no code from you. Enter the maximum number of extra days, or 0 to forbid this." />
			</div>
			<Check label="Don't send password hashes to the site" name="no_passwords" defaultChecked={limits?.no_passwords} hint="Without the hashes, people's usual passwords don't work at the site. They need a passkey, or a separate password that they set at the site." />
			<Check label="Send all of each person's roles and groups to the site" name="all_roles" defaultChecked={limits?.all_roles} hint="If this option is off, the site gets only some roles and groups: the ones selected here, and the ones that the site's applications need." />
			<Lines label="Security settings" name="settings" values={pairLines(limits?.settings)} placeholder="MAX_LOGIN_ATTEMPTS=3" hint="Enter the settings that should differ between the site and this cluster. Write one per line, as NAME=VALUE." />
		</>
	);
}
