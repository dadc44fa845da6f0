// download has the browser save a file, with today's date in its name.
export function download(file: Blob, name: string, extension: string): void {
	saveAs(file, `${name}-${new Date().toISOString().slice(0, 10)}.${extension}`);
}

export function saveAs(file: Blob, name: string): void {
	const link = document.createElement("a");
	link.href = URL.createObjectURL(file);
	link.download = name;
	link.click();
	setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

export function base64Of(file: Blob): Promise<string> {
	return new Promise((resolve, reject) => {
		const reader = new FileReader();
		reader.onload = () => resolve(String(reader.result).replace(/^data:.*?base64,/, ""));
		reader.onerror = () => reject({ error_description: "The file can't be read. Choose it again." });
		reader.readAsDataURL(file);
	});
}
