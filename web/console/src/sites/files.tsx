import type { Schemas } from "../api/client";
import { base64Of, saveAs } from "../ui/file";
import { type Entered, Field, invalid } from "../ui/form";

const largest = 23 << 20;

export const FileField = ({ label, hint }: { label: string; hint?: string }) => <Field label={label} name="content" type="file" required hint={hint} />;

// contentOf reads the feed or report that was chosen in a FileField.
export function contentOf(entered: Entered): Promise<string> {
	const file = entered.file("content");
	if (!file) {
		throw invalid("content", "choose a file");
	}
	if (file.size > largest) {
		throw invalid("content", "this file is too large. A site's feed file or report file is at most 23 MiB");
	}
	return base64Of(file);
}

export function saveSiteFile({ content, file_name: name }: Schemas["SiteFile"]): void {
	const text = atob(content);
	saveAs(new Blob([new Uint8Array(text.length).map((_, i) => text.charCodeAt(i))]), name);
}

// textOf reads the beginning of a text file. Windows PowerShell writes UTF-16 where output is redirected.
export async function textOf(file: File): Promise<string> {
	const bytes = new Uint8Array(await file.slice(0, 64 << 10).arrayBuffer());
	const encoding = bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : bytes[0] === 0xfe && bytes[1] === 0xff ? "utf-16be" : "utf-8";
	return new TextDecoder(encoding).decode(bytes);
}
