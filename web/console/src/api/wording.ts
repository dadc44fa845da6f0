// The API words its messages for the command line too. In the console, they name checkboxes instead of fields and flags.

export const insecureRedirectsLabel = "Allow http:// addresses";
export const wildcardRedirectsLabel = "Allow a wildcard (/*) at the end of redirect URIs";

const flagsInParentheses = / \((?:the )?--[a-z][^()]*\)/g;

// forConsole rewords the API's message about one field. It leaves unknown wording as it is.
export function forConsole(message: string): string {
	return message
		.replace(flagsInParentheses, "")
		.replace("set allow_insecure_redirects", `select “${insecureRedirectsLabel}”`)
		.replace("set allow_wildcard_redirects", `select “${wildcardRedirectsLabel}” in the settings of the saved application`);
}
