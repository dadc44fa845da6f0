import { useState } from "react";
import { base } from "../api/base";
import { api, call, must, type Schemas } from "../api/client";
import { useMay } from "../api/may";
import { base64Of } from "../ui/file";
import { Check, Field, Form, invalid } from "../ui/form";
import { difference, isSame } from "../ui/merge";
import { Card } from "../ui/page";
import { Loaded, Note } from "../ui/state";
import { Preview } from "./preview";

type Look = Schemas["Look"] & { name?: string };

const largest = 64 * 1024;
const usualColor = "#284ea7";

function faultOf({ size }: File): string | undefined {
	if (size === 0) {
		return "The file is empty.";
	}
	return size > largest ? "The file is larger than 64 KB." : undefined;
}

// useBrand returns the look of the pages where an application has none of its own.
function useBrand(): Look | undefined {
	const enabled = useMay()("read:cluster");
	const logo = api.useQuery("get", "/api/v1/admin/look", {}, { enabled }).data?.logo;
	const settings = api.useQuery("get", "/api/v1/admin/settings", {}, { enabled }).data?.settings;
	const value = (name: string) => settings?.find((setting) => setting.name === name)?.value ?? "";
	return settings && logo !== undefined ? { logo, name: value("KEYSTONE_BRAND_NAME"), color: value("KEYSTONE_BRAND_COLOR") } : undefined;
}

// LookForm changes the look of the sign-in pages, for one application or for all, beside a preview.
export function LookForm({ look, application, save }: { look: Look; application?: string; save: (changed: Partial<Look>) => Promise<unknown> }) {
	const brand = useBrand();
	const fallback = application ? brand : undefined;
	const [draft, setDraft] = useState(look);
	const [start, setStart] = useState(look);
	const [fault, setFault] = useState<string>();
	const change = (changed: Partial<Look>) => setDraft((draft) => ({ ...draft, ...changed }));
	// Only what was changed here is sent, so that somebody else's change stays.
	const send = async () => {
		if (fault) {
			throw invalid("logo", "nothing was saved. Choose another file, or remove this one");
		}
		await save(difference(draft, start));
		setStart(draft);
	};
	const choose = async (file?: File) => {
		setFault(file && faultOf(file));
		if (file && !faultOf(file)) {
			change({ logo: await base64Of(file) });
		}
	};
	const removeLogo = (form: HTMLFormElement) => {
		(form.elements.namedItem("logo") as HTMLInputElement).value = "";
		setFault(undefined);
		change({ logo: fault ? start.logo : "" });
	};
	return (
		<div className="columns">
			<Form submit="Save" send={send} success={isSame(draft, start) ? "Saved. People see the change the next time they sign in." : undefined}>
				{!application && <Field label="Name of your organization" name="KEYSTONE_BRAND_NAME" placeholder="Keystone" value={draft.name} onChange={({ target }) => change({ name: target.value })} />}
				<Field label="Logo" name="logo" type="file" accept="image/png,image/svg+xml" hint="PNG or SVG, at most 64 KB." onChange={({ target }) => choose(target.files?.[0])} />
				{fault && <Note tone="bad">{fault} Choose another file.</Note>}
				{(draft.logo || fault) && (
					<div>
						<button type="button" onClick={({ currentTarget }) => removeLogo(currentTarget.form!)}>
							{fault ? "Remove the file" : "Remove the logo"}
						</button>
					</div>
				)}
				<Check label="Use a custom color" name="own-color" checked={draft.color !== ""} onChange={({ target }) => change({ color: target.checked ? look.color || usualColor : "" })} />
				{draft.color && <Field label="Color" name="color" type="color" value={draft.color} hint="Keystone adjusts the color if text on it would be hard to read." onChange={({ target }) => change({ color: target.value })} />}
			</Form>
			<Preview name={draft.name ?? fallback?.name ?? ""} logo={draft.logo || fallback?.logo || ""} color={draft.color || fallback?.color || ""} application={application} />
		</div>
	);
}

// Branding is the look of all sign-in pages.
export function Branding() {
	const query = api.useQuery("get", "/api/v1/admin/look", {});
	const brand = useBrand();
	const save = async ({ name, color, logo }: Partial<Look>) => {
		if (logo !== undefined) { // first, because it is the most likely to be refused
			await must(call.PUT("/api/v1/admin/look", { body: { logo } }));
		}

		const settings = { ...(name !== undefined && { KEYSTONE_BRAND_NAME: name.trim() || null }), ...(color !== undefined && { KEYSTONE_BRAND_COLOR: color || null }) };
		if (Object.keys(settings).length > 0) {
			await must(call.PATCH("/api/v1/admin/settings", { body: { settings } }));
		}
	};
	const real = (
		<a href={`${base}/login?other=1`} target="_blank" rel="noreferrer">
			See the sign-in page
		</a>
	);
	return (
		<Card title="Branding" aside={real}>
			<Loaded query={query}>{() => brand && <LookForm look={brand} save={save} />}</Loaded>
		</Card>
	);
}
