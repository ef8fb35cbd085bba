/** The backend of the dashboard's pages "durable" and "mesh". Each package is loaded when its page is opened. */
import type { StoredRuns } from "@skein/gateway";
import { inspectValue, SkeinError } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { callHere } from "@skein/runtime/seam";
import { parseValue } from "./parse-value.js";

/** The runs on the server of this program, in the form in which pages get the responses of nodes. */
export async function listDurable(runtime: Runtime): Promise<object> {
	const { listRuns } = await import("@skein/durable/service");
	const answer = await callHere(runtime.place()).spawnFn(listRuns);
	return { answers: [{ node: runtime.nodes()[0]?.name, answer }], silent: [] };
}

/** The maximum number of lines of a journal that a page gets, and of characters in a value. */
const MAX_LINES = 500;
const MAX_TEXT_LENGTH = 500;

/**
 * The last lines of the journal of a run. Its values may be as secret as arguments, and the secret of a link is never shown.
 * @throws SKEIN_DURABLE_UNKNOWN
 */
export async function describeJournal(runtime: Runtime, id: string, showsValues: boolean): Promise<object> {
	const { durableCalls, journalLines, linkStep } = await import("@skein/durable/service");
	const journal = journalLines(await callHere(runtime.place()).spawnFn(durableCalls.journal, id, true));
	const write = (value: unknown): string =>
		(value instanceof Error ? `${value.name}: ${value.message}` : inspectValue(value, { depth: 4 })).slice(
			0,
			MAX_TEXT_LENGTH,
		);
	const lines = journal.slice(-MAX_LINES).map(({ at, what, name, ...outcome }) => {
		if ("error" in outcome) return { at, what, name, error: write(outcome.error) };
		const isShown = showsValues && "value" in outcome && !name.startsWith(linkStep(""));
		return { at, what, name, ...(isShown && { value: write(outcome.value) }) };
	});
	return { lines, earlier: journal.length - lines.length, showsValues };
}

/** The queries of a gateway about durable runs. */
export const storedRuns = (runtime: Runtime): StoredRuns => ({
	functionOf: async (run) =>
		callHere(runtime.place()).spawnFn((await import("@skein/durable/service")).functionOf, run),
	hasLink: async (run, signal, secret) =>
		callHere(runtime.place()).spawnFn((await import("@skein/durable/service")).hasLink, run, signal, secret),
	async state(run) {
		const { stateOf } = await import("@skein/durable/service");
		return runtime.run(() => stateOf(() => run));
	},
	async *stream(run, from, signal, generation) {
		const items = (await import("@skein/durable/service")).itemsOf(() => run, { from }, signal, generation);
		// A generator continues in the async context of its reader.
		const status = yield* { [Symbol.asyncIterator]: () => ({ next: () => runtime.run(() => items.next()) }) };
		return status ?? "completed";
	},
	async signal(run, signal, value) {
		const { durableRun } = await import("@skein/durable");
		if (!(await runtime.run(() => durableRun(run).signal(signal, value))))
			throw new SkeinError("SKEIN_DURABLE_UNKNOWN", undeliveredSignal(run, signal));
	},
});

/** A signal without text has no value. */
export const signalValue = (text: string): unknown => (text === "" ? undefined : parseValue(text));

export const undeliveredSignal = (run: string, signal: string): string =>
	`the run ${run} has finished or is a schedule, so it cannot receive the signal ${JSON.stringify(signal)}`;

/** @throws SKEIN_DURABLE_UNKNOWN */
export async function changeDurable(runtime: Runtime, params: URLSearchParams): Promise<void> {
	const { changeRun } = await import("@skein/durable/service");
	const how = params.get("how");
	if (how === "signal") {
		const text = params.get("value") ?? "";
		await storedRuns(runtime).signal(params.get("id") ?? "", params.get("name") ?? "", signalValue(text));
		return;
	}
	if (how !== "retry" && how !== "cancel")
		throw new SkeinError("SKEIN_CONFIG_INVALID", `a run can be retried, cancelled or signalled, not "${how}"`);
	await callHere(runtime.place()).spawnFn(changeRun, params.get("id") ?? "", how);
}

/** How many of the words are sent to the page. */
const MAX_WORDS = 20;

interface Counted {
	/** How many different words there are. */
	readonly count: number;
	/** The most frequent ones. */
	readonly words: readonly (readonly [word: string, count: number])[];
}

/** @throws SKEIN_MESH_INVALID, SKEIN_MESH_FAILED, or the error of the file system */
export async function countWords(runtime: Runtime, params: URLSearchParams): Promise<Counted> {
	const { diffuse, wordCount } = await import("@skein/mesh");
	const options = { energy: Number(params.get("energy") ?? 8), replicas: Number(params.get("replicas") ?? 1) };
	const counts = await runtime.run(() => diffuse(wordCount, params.get("path") ?? "", options));
	const sorted = [...counts].sort(([, one], [, other]) => other - one);
	return { count: counts.size, words: sorted.slice(0, MAX_WORDS) };
}
