/**
 * The conformance suite of `RunStore`. Its tests run concurrently, each in an empty store. `memory.test.ts` runs it here, and
 * `../slow` runs it on a directory, PostgreSQL and JetStream. What takes days or years runs in simulated time: see `simulate.ts`.
 */
import { describe, it } from "vitest";
import { openStore } from "../../src/open-store.js";
import { attemptCases, journalCases, leaseCases } from "./attempt-cases.js";
import { controlCases, listCases } from "./control-cases.js";
import { debounceCases, keyCases } from "./key-cases.js";
import { lifetimeCases } from "./lifetime-cases.js";
import { queueCases, rankCases, scheduleCases } from "./queue-cases.js";
import { type Declare, HOUR, MINUTE, StoreUnderTest } from "./store-under-test.js";
import { valueCases } from "./value-cases.js";
import { childCases, reportCases, signalCases } from "./wait-cases.js";

export interface StoreKind {
	/** The settings of a new, empty store. */
	create(): { readonly store: string } | { readonly server: string };
	/** Why the tests cannot run. */
	readonly missing?: string | undefined;
	readonly open?: typeof openStore;
}

const TOPICS = {
	keys: keyCases,
	debounce: debounceCases,
	attempts: attemptCases,
	leases: leaseCases,
	journals: journalCases,
	signals: signalCases,
	children: childCases,
	reports: reportCases,
	queue: queueCases,
	"priorities and limits": rankCases,
	schedules: scheduleCases,
	control: controlCases,
	lists: listCases,
	values: valueCases,
	lifetimes: lifetimeCases,
};

export function storeConformance({ create, missing, open = openStore }: StoreKind): void {
	const declare: Declare = (name, test, times) =>
		it(name, (context) => {
			if (missing !== undefined) return context.skip(missing);
			const defaults = { server: undefined, store: "", isChosen: true, login: {} };
			const settings = {
				...defaults,
				sync: "normal",
				idle: MINUTE,
				lease: MINUTE,
				keep: HOUR,
				...times,
				...create(),
			} as const;
			return new StoreUnderTest((clock) => open(settings, undefined, clock)).run(test);
		});
	for (const [topic, cases] of Object.entries(TOPICS)) describe.concurrent(topic, () => cases(declare));
}
