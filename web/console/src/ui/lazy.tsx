import { type ComponentType, lazy, Suspense } from "react";
import { Skeleton, Trouble } from "./state";

const Missing = () => <Trouble error={{ error_description: "This screen can't be loaded. Either Keystone was upgraded, or the server is not responding. Reload the page." }} again={() => location.reload()} />;

// lazyScreen keeps a screen out of the first visit.
export function lazyScreen(load: () => Promise<ComponentType>): ComponentType {
	const Screen = lazy(async () => ({ default: await load().catch(() => Missing) }));
	return () => (
		<Suspense fallback={<Skeleton size="30rem" />}>
			<Screen />
		</Suspense>
	);
}
