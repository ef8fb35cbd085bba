// Tests functions of datasets and maps that return early when their node stops. The time is simulated.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed, spawnMap } from "skein";
import { type Dataset, fromItems, readLines } from "skein/data";
import { explore } from "skein/testing";
import { expect, it, onTestFinished, vi } from "vitest";

let firstNode: string | undefined;

const returnsEarly = distributed(async (..._: unknown[]): Promise<string> => {
	if (firstNode !== undefined) return "all";
	firstNode = currentTask().node;
	await once(currentTask().signal, "abort");
	return "part";
});
/** It ends after the signal has fired, within the grace period. */
const ignoresSignal = distributed(async (_: number): Promise<boolean> => {
	firstNode ??= currentTask().node;
	await pause(3_500);
	return currentTask().node === firstNode;
});
const checksSignal = distributed((..._: unknown[]): string => (currentTask().signal.aborted ? "part" : "all"));
const same = distributed((..._: unknown[]): string => "same");
const second = distributed((_: string, value: string): string => value);
const valueOfGroup = distributed(({ value }: { value: string }): string => value);

const expectDuringStop = (run: () => PromiseLike<unknown>, expected: unknown, nodes = 2) =>
	explore(
		async ({ cluster }) => {
			firstNode = undefined;
			const stop = async (): Promise<void> => {
				while (firstNode === undefined) await pause(50);
				await cluster.runtimeOf(firstNode)!.shutdown({ grace: "4s" });
			};
			expect((await Promise.all([run(), stop()]))[0]).toEqual(expected);
		},
		{ faults: false, runs: 1, nodes },
	);

async function throughFiles(rows: Dataset<string>): Promise<string[]> {
	const directory = mkdtempSync(join(tmpdir(), "skein-early-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	await rows.writeLines(`${directory}/`);
	return readLines(directory).toArray();
}

it.each(
	Object.entries({
		map: () => fromItems([1]).map(returnsEarly).toArray(),
		"map before a writer": () => throughFiles(fromItems([1]).map(returnsEarly)),
		reducer: async () => [await fromItems([1]).reduce("", returnsEarly, second)],
		"synchronous reducer": async () => [await fromItems([1]).map(ignoresSignal).reduce("", checksSignal, second)],
		"merge of groups": () => fromItems([1, 2]).groupBy(same).reduce("", same, returnsEarly).map(valueOfGroup).toArray(),
	}),
)("a partition whose %s returns early runs on another node", (_, run) => expectDuringStop(run, ["all"]));

it("a dataset whose function returns early fails if no other node can take the partition", () =>
	expectDuringStop(
		() =>
			fromItems([1])
				.map(returnsEarly)
				.toArray()
				.then(String, ({ code }) => code),
		"SKEIN_UNSCHEDULABLE",
		1,
	));

it("a partition whose functions do not read the signal finishes on its node", () =>
	expectDuringStop(() => fromItems([1]).map(ignoresSignal).toArray(), [true]));

it("an item of a map that returns early keeps its result, with a warning", () =>
	expectDuringStop(async () => {
		using warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
		return [await spawnMap(returnsEarly, [1, 2], { concurrency: 1 }), warnings.mock.calls.join()];
	}, [["part", "all"], expect.stringContaining("returnsEarly returned after")]));
