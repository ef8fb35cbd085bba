/**
 * The suites that Skein's own parts pass, for authors of other ones: `import { … } from "skein/extend/tests"`. They work with the
 * `describe` and `it` of Vitest.
 */
import { transportConformance as suite, type TestRunner } from "@skein/testkit";
import { createAddedTransport, createTrust, type TransportKind } from "@skein/transport";

export {
	type SourceSuiteOptions,
	type SourceUnderTest,
	type StateStoreSuiteOptions,
	sourceConformance,
	stateStoreConformance,
	type TestRunner,
} from "@skein/testkit";

/** The addresses that `transportConformance` uses. */
export interface TransportKindSuiteOptions {
	/** An address to listen on. Each call returns another one. */
	address(): string;
	/** A valid address where nobody ever listens. */
	readonly nobody: string;
}

/**
 * Defines the conformance tests for a custom transport. The links are encrypted, as between nodes that share a secret.
 */
export function transportConformance(
	runner: TestRunner,
	kind: TransportKind,
	options: TransportKindSuiteOptions,
): void {
	const trust = createTrust({ secret: { secret: "the secret of this suite", cluster: "tests" } });
	suite(runner, kind.scheme, {
		make: (onWrite) => ({
			transport: createAddedTransport(kind, { trust, observer: { onWrite } }),
			address: () => options.address(),
			nobody: options.nobody,
		}),
		capabilities: { countsWrites: true },
	});
}
