import { base } from "../api/base";
import { Snippet } from "../ui/copy";
import type { Client } from "./client";

const swift = (text: string) => JSON.stringify(text);
const kotlin = (text: string) => JSON.stringify(text).replaceAll("$", "\\$");

// MobileSnippets are what a developer pastes into an app that uses sdk/android or sdk/swift.
export default function MobileSnippets({ client, system }: { client: Client; system: "android" | "ios" }) {
	const redirect = client.redirect_uris.find((uri) => !/^https?:/.test(uri)) ?? client.redirect_uris[0] ?? "";
	const scheme = redirect.slice(0, redirect.indexOf(":"));
	const values = [location.origin + base, client.client_id, redirect];
	const [issuer, id, uri] = values.map(swift);
	return (
		<>
			{system === "android" && !scheme.startsWith("http") && (
				<Snippet label="In build.gradle.kts" text={`android.defaultConfig.manifestPlaceholders["appAuthRedirectScheme"] = ${kotlin(scheme)}`} />
			)}
			{system === "android" ? (
				<Snippet
					label="In your Android app"
					text={`class App : Application() {
    val keystone by lazy { Keystone(this, ${values.map(kotlin).join(", ")}) }
}

class MainActivity : ComponentActivity() {
    private val keystone get() = (application as App).keystone
    private val browser = registerForActivityResult(StartActivityForResult()) { attempt { keystone.finishSignIn(it.data) } }

    fun signIn() = attempt { browser.launch(keystone.signInIntent()) }
    private fun attempt(action: suspend () -> Unit) = lifecycleScope.launch {
        try { action() } catch (e: KeystoneException) { title = e.message }
    }
}`}
				/>
			) : (
				<Snippet
					label="In your iOS app"
					text={`import KeystoneAuth

let keystone = Keystone(issuer: ${issuer}, clientID: ${id}, redirectURI: ${uri})

func signIn() async throws { try await keystone.signIn() }
func authorization() async throws -> String { "Bearer \\(try await keystone.accessToken())" }`}
				/>
			)}
			<p className="quiet">
				The <a href={`${base}/docs/guide/integrations/${system}.html`}>guide</a> says how to add the library.
			</p>
		</>
	);
}
