import { call, must, type Schemas } from "../api/client";
import { type Entered, objection } from "../ui/form";
import { Note } from "../ui/state";

// testProvider tries a provider, and returns what came of each step. user is somebody to look up in a directory.
export async function testProvider(id: string, user?: string) {
	const { works, steps } = await must(call.POST("/api/v1/admin/providers/{id}/test", { params: { path: { id }, query: { user } } }));
	const result = (
		<div tabIndex={0} role="group" aria-label="Result of the test" className="steps-tried">
			<p>
				<strong>{works ? "The test passed." : "The test failed."}</strong>
			</p>
			<ul>
				{steps?.map(({ step, works, result }) => (
					<li key={step}>
						{step}: {works ? result : <strong>Failed: {result}</strong>}
					</li>
				))}
			</ul>
		</div>
	);
	return works ? result : <Note tone="warn">{result}</Note>;
}

// testSettings tries a provider's settings before they go live, and objects if the test fails. It returns nothing if somebody has
// overruled that with the button anyway. provider is the one that the settings change, if any.
export async function testSettings(entered: Entered, body: Schemas["ProviderRequest"], anyway: string, provider?: string) {
	if (entered.isAnyway) {
		return undefined;
	}

	const result = await must(call.POST("/api/v1/admin/providers/test", { params: { query: { provider } }, body }));
	if (!result.works) {
		throw objection(`Nothing was saved yet, because the provider's test failed: ${result.problem}.`, anyway);
	}
	return result;
}
