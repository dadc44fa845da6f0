import { call, must } from "../api/client";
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
