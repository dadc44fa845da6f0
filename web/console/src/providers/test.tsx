import { call, must, type Schemas } from "../api/client";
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

let failed = ""; // the settings whose test has just failed

// testSettings tries a provider's settings before they are saved. If the test fails, it throws the problem with the advice.
// If the same settings are sent again and still fail, it returns that result. provider is the one that they change, if any.
export async function testSettings(body: Schemas["ProviderRequest"], advice: string, provider?: string): Promise<Schemas["ProviderTest"]> {
	const result = await must(call.POST("/api/v1/admin/providers/test", { params: { query: { provider } }, body }));
	const { works, problem } = result;
	const settings = JSON.stringify([provider, { ...body, client_secret: undefined }, problem]);
	if (!works && settings !== failed) {
		failed = settings;
		throw { error_description: `Nothing was saved yet, because the provider's test failed: ${problem}. ${advice}` };
	}
	return result;
}
