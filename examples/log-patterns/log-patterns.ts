/**
 * Finds the patterns of a large log, and what does not fit them: lines of a rare kind, and requests that took much longer
 * than others of their kind. Without a file, it makes up a log.
 *
 * `npx skein run examples/log-patterns/log-patterns.ts --nodes 4 -- access.log`
 */
import { fromItems, readLines } from "skein/data";
import { makeLog } from "./make-log.js";

/** All lines that differ only in their numbers. */
interface Pattern {
	readonly count: number;
	/** Of the milliseconds in the lines: their sum, and that of their squares. */
	readonly sum: number;
	readonly squares: number;
	readonly slowest: number;
	/** The line with the most milliseconds. */
	readonly line: string;
}

/** Lines of a kind that has at most this share of all lines are rare. */
const RARE = 1 / 100_000;
/** A request is slow if it differs from the mean by so many standard deviations. */
const FAR = 10;

const NONE: Pattern = { count: 0, sum: 0, squares: 0, slowest: -1, line: "" };

const both = (one: Pattern, other: Pattern): Pattern => {
	const slower = other.slowest > one.slowest ? other : one;
	return {
		count: one.count + other.count,
		sum: one.sum + other.sum,
		squares: one.squares + other.squares,
		slowest: slower.slowest,
		line: slower.line,
	};
};

function patternOf(line: string): Pattern {
	const took = Number(/(\d+) ms\b/.exec(line)?.[1] ?? 0);
	return { count: 1, sum: took, squares: took ** 2, slowest: took, line };
}

const files = process.argv.slice(2);
const patterns = await (files.length === 0 ? fromItems(makeLog()) : readLines(files))
	.groupBy((line) => line.replace(/\d+/g, "#"))
	.reduce(
		NONE,
		(pattern, line) => both(pattern, patternOf(line)),
		(one, other) => both(one, other),
	)
	.map(({ key, value }) => ({ pattern: key, ...value }))
	.sortBy(({ count }) => -count)
	.toArray();
const lines = patterns.reduce((sum, { count }) => sum + count, 0);
console.log(`${lines} lines of ${patterns.length} kinds`);
for (const { pattern, count } of patterns.slice(0, 5)) console.log(`${String(count).padStart(8)}  ${pattern}`);
console.log("what does not fit:");
for (const { count, sum, squares, slowest, line } of patterns) {
	const mean = sum / count;
	const deviation = Math.sqrt(Math.max(0, squares / count - mean ** 2));
	if (count <= lines * RARE) console.log(`    rare  ${line}`);
	else if (slowest > mean + FAR * deviation) console.log(`    slow  ${line}`);
}
