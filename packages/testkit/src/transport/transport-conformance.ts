/** The suite that every transport must pass. It checks the same behaviour, whatever carries the bytes. */

import { closingCases } from "./closing-cases.js";
import { pressureCases, sizeCases } from "./load-cases.js";
import { addressCases, handshakeCases } from "./opening-cases.js";
import { orderCases } from "./order-cases.js";
import type { TransportCase, TransportSuiteOptions } from "./suite-options.js";

export const transportCases: readonly TransportCase[] = [
	...handshakeCases,
	...addressCases,
	...orderCases,
	...sizeCases,
	...pressureCases,
	...closingCases,
];

/** The functions of a test runner that the conformance suites need. Vitest's `describe` and `it` fit. */
export interface TestRunner {
	/** Defines a group of tests. */
	describe(name: string, define: () => void): unknown;
	/** Defines a test. */
	it: {
		/** Defines a test. */
		(name: string, run: (context: TestContext) => Promise<void>): unknown;
		/** Defines a test that is skipped. */
		skip(name: string, run: () => Promise<void>): unknown;
	};
}

export interface TestContext {
	/** Ends the test as skipped. */
	skip(reason: string): void;
}

/**
 * Defines one test for each case. If a transport cannot support a case, it is skipped, with the reason in its name.
 *
 * ```ts
 * transportConformance({ describe, it }, "memory", { make, capabilities: { countsWrites: true } });
 * ```
 */
export function transportConformance({ describe, it }: TestRunner, name: string, options: TransportSuiteOptions): void {
	const leaveOut = it.skip;
	describe(`${name} transport`, () => {
		for (const { name: behaviour, needs, run } of transportCases) {
			const ability = needs === undefined ? true : options.capabilities[needs];
			const { missing } = options;
			const act = async (context: TestContext) => (missing === undefined ? run(options) : context.skip(missing));
			if (ability === true) it(behaviour, act);
			else leaveOut(`${behaviour} (skipped: ${ability})`, () => run(options));
		}
	});
}
