// Each promise in the docs is a program that is explored here, or names the test that shows it on real
// threads and processes. Without settings, the runs are always the same ones. `npm run explore` makes others, and more.
import { existsSync, readFileSync, writeSync } from "node:fs";
import { explore } from "skein/testing";
import { describe, expect, it } from "vitest";
import { ACTOR_PROOFS } from "./promises/actors.js";
import { CALL_PROOFS } from "./promises/calls.js";
import { DATA_PROOFS } from "./promises/data.js";
import { DATASET_PROOFS } from "./promises/datasets.js";
import { DURABLE_PROOFS } from "./promises/durable.js";
import { EVENT_PROOFS } from "./promises/events.js";
import { KEYED_ACTOR_PROOFS } from "./promises/keyed-actors.js";
import { MAP_PROOFS } from "./promises/maps.js";
import { type Program, stays } from "./promises/notes.js";

const { SKEIN_TEST_EXPLORE_RUNS: runs = "6", SKEIN_TEST_EXPLORE_SEED: seed = "1" } = process.env;
/** If it is set, all programs share this time, and each makes its runs again and again with further seeds. */
const SECONDS = Number(process.env.SKEIN_TEST_EXPLORE_SECONDS ?? 0);
const PROGRESS_RUNS = 100;
const NIGHT = 12 * 3_600_000;

const fileOf = (path: string): URL => new URL(`../../${path}`, import.meta.url);

/** `promises` finds the parts of the page in which each row, list item or paragraph is a promise. */
const PAGES = [
	{
		page: "SEMANTICS",
		promises: /^- \*\*.*/gm,
		proofs: { ...CALL_PROOFS, ...DATA_PROOFS },
	},
	{
		page: "ACTOR-SEMANTICS",
		promises: /^## Guarantees\n.*?\n## /gms,
		proofs: { ...ACTOR_PROOFS, ...KEYED_ACTOR_PROOFS },
	},
	{ page: "WORKFLOW-SEMANTICS", promises: /^## Guarantees\n.*?\n## /gms, proofs: DURABLE_PROOFS },
	{ page: "ACTOR-SEMANTICS", promises: /^\*\*Order of events\..*/gm, proofs: EVENT_PROOFS },
	{ page: "MAP", promises: /^## Guarantees\n.*?\n## /gms, proofs: MAP_PROOFS },
	{ page: "DATASETS", promises: /^## Guarantees\n.*?\n## /gms, proofs: DATASET_PROOFS },
];
const PROGRAMS = PAGES.flatMap(({ proofs }) => Object.values(proofs)).filter((proof) => typeof proof === "function");

/** Returns the names of promises: the first cells of table rows, and the bold beginnings of list items and paragraphs. */
const rowsOf = (text: string): string[] =>
	[...text.matchAll(/^\| (?:\*\*)?([^|]+?)(?:\*\*)? \||^(?:- )?\*\*(.+?)\.\*\*/gm)].map(
		([, row, item]) => (row ?? item)!,
	);

async function search(name: string, program: Program): Promise<void> {
	const end = performance.now() + (1_000 * SECONDS) / PROGRAMS.length;
	let done = 0;
	const fresh: Program = (world) => {
		if (done > 0 && done % PROGRESS_RUNS === 0) writeSync(2, `${name}: ${done} runs\n`);
		done += 1;
		stays.length = 0;
		return program(world);
	};
	// With the same seed, all programs would get the same faults.
	let next = Number(seed) + 2 ** 20 * PROGRAMS.indexOf(program);
	do await explore(fresh, { runs: Number(runs), seed: next++, faults: program.faults ?? true });
	while (performance.now() < end);
}

describe.each(PAGES.map((one) => [one.page, one] as const))("%s", (_, { page, promises, proofs }) => {
	it("has a proof for each promise, and a promise for each proof", () => {
		const text = readFileSync(fileOf(`docs/${page}.md`), "utf8");
		const promised = rowsOf(text.match(promises)!.join("\n"));
		expect(promised.filter((row, at) => !Object.hasOwn(proofs, row) || promised.indexOf(row) < at)).toEqual([]);
		expect(Object.keys(proofs).filter((row) => !rowsOf(text).includes(row.split(": ")[0]!))).toEqual([]);
		const tests = Object.values(proofs).flatMap((proof) => ("test" in proof ? [proof.test] : []));
		expect(tests.filter((test) => !existsSync(fileOf(test)))).toEqual([]);
	});

	for (const [row, proof] of Object.entries(proofs))
		if (typeof proof === "function") it(row, () => search(row, proof), NIGHT);
});
