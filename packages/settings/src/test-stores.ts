/**
 * Keeps tests away from the application's stores. There, a test would run the application's queued workflows with its
 * mocks, and get the results of earlier tests.
 */
import { findGlobalFlag, SkeinError, warnOnce } from "@skein/kernel";
import type { CapabilityConfig, CapabilitySettings } from "./capability-settings.js";
import { invalid } from "./setting.js";

const ADVICE =
	'give tests their own stores with skein({ stores: "memory" }) in vitest or SKEIN_TEST_STORES=memory, or choose "configured" to keep this store';
const RISKS = {
	workflow: "can run the application's queued runs with its mocks, and get the results of earlier tests",
	actor: "can change the application's actors, and find the state of earlier tests",
};

/** The settings that replace the stores. Undefined outside of tests that ask for it. @throws SKEIN_CONFIG_INVALID */
export const findTestStores = (): CapabilityConfig | undefined =>
	choice() === "memory" ? { actors: { store: "memory:" }, durable: { store: "memory:", server: "" } } : undefined;

/** Call it when a store is opened. Tests for 0.3 may share it with other processes on purpose, so it only warns. */
export function warnOfStoreInTest(kind: keyof typeof RISKS, store: unknown): void {
	if (typeof store !== "string" || store.startsWith("memory:")) return;
	if (process.env.SKEIN_TEST_STORES === "memory" && !isTest())
		warnOnce(
			`SKEIN_TEST_STORES has no effect without skein/vitest, skein/jest or node --test, so this process uses a persistent ${kind} store; set SKEIN_DURABLE_STORE and SKEIN_ACTORS_STORE to "memory:" instead`,
			"SKEIN_CONFIG_INVALID",
		);
	if (choice() !== undefined) return;
	warnOnce(`this test uses a persistent ${kind} store, so it ${RISKS[kind]}; ${ADVICE}`, "SKEIN_CONFIG_INVALID");
}

/** @throws SKEIN_CONFIG_INVALID */
export function refuseDatabaseInTest({ durable }: CapabilitySettings): void {
	if (durable?.server !== undefined || !durable?.store.startsWith("postgres") || choice() !== undefined) return;
	const message = `durable.store is in PostgreSQL, where a test ${RISKS.workflow}; ${ADVICE}`;
	throw new SkeinError("SKEIN_CONFIG_INVALID", message, { details: { key: "durable.store" } });
}

/** The variable alone is not enough: left in the environment of an application, it would discard all data. */
const isTest = (): boolean =>
	findGlobalFlag("skein.test") !== undefined || Boolean(process.env.NODE_TEST_CONTEXT && process.env.SKEIN_TEST_STORES);

/** Undefined in a test that has not chosen. */
function choice(): "memory" | "configured" | undefined {
	if (!isTest()) return "configured";
	const chosen = process.env.SKEIN_TEST_STORES || undefined;
	if (chosen === undefined || chosen === "memory" || chosen === "configured") return chosen;
	throw invalid("tests", "stores (SKEIN_TEST_STORES)", '"memory" or "configured"', chosen);
}
