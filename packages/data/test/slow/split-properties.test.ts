import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { loadText } from "../../src/formats/csv/plain-rows.js";
import { RowParser } from "../../src/formats/csv/row-parser.js";
import { endsInQuotes, RowScanner } from "../../src/formats/csv/row-scanner.js";
import { read, useScratchFiles } from "../formats/scratch-files.js";

vi.mock("../../src/formats/csv/plain-rows.js", { spy: true });

const { save, write } = useScratchFiles();
const RUNS = { numRuns: 150, seed: 1 };

const textOf = (maxLength: number) =>
	fc.string({ unit: fc.constantFrom(...'"",,;\t\n\n\r a1ö東😀∀', "\r\n", '""', ',"', '"\n'), maxLength, size: "max" });
const encoder = fc.constantFrom<(text: string) => Buffer>(
	(text) => Buffer.from(text),
	(text) => Buffer.from(text, "latin1"),
	(text) => Buffer.from(`\ufeff${text}`, "utf16le"),
	(text) => Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
);
const onBadRow = fc.constantFrom("skip", "skip", "fail");
const csvOptions = fc.record(
	{
		onBadRow,
		header: fc.constantFrom(true, false, ["a"], ["a", "b"]),
		separator: fc.constantFrom(",", ";", undefined),
		skipRows: fc.nat(2),
		quotes: fc.constantFrom(true, true, false),
		trim: fc.boolean(),
	},
	{ requiredKeys: ["onBadRow"] },
);

const outcomeOf = (...args: Parameters<typeof read>): Promise<unknown> =>
	read(...args).then(
		({ rows, skipped }) => ({ rows, skipped }),
		(error: Error) => {
			expect(error).toHaveProperty("code");
			return error.message;
		},
	);

it.each(["lines", "jsonl", "csv"] as const)(
	"any split of any text gives the rows and errors of one read, as %s",
	(format) => {
		const options: fc.Arbitrary<object> = format === "csv" ? csvOptions : fc.record({ onBadRow });
		const content = fc
			.tuple(encoder, fc.constantFrom("", "a,b\n"), textOf(60))
			.map(([encode, head, text]) => encode(head + text));
		return fc.assert(
			fc.asyncProperty(content, options, fc.integer({ min: 3, max: 40 }), async (bytes, options, partitionBytes) => {
				const path = save(bytes);
				expect(await outcomeOf(format, path, { ...options, partitionBytes })).toEqual(
					await outcomeOf(format, path, { ...options }),
				);
			}),
			{ ...RUNS, numRuns: RUNS.numRuns / (format === "csv" ? 1 : 5) },
		);
	},
);

it("skipping the lines without quotes does not change whether a text ends in quotes", () => {
	const dialect = { separator: ",", quotes: true, trim: false };
	const property = fc.property(textOf(30), fc.boolean(), (text, beginsInQuotes) => {
		const scanner = new RowScanner(beginsInQuotes ? `"${text}` : text, dialect);
		while (scanner.next());
		expect(endsInQuotes(text, dialect, beginsInQuotes)).toBe(scanner.isOpen);
	});
	fc.assert(property, { ...RUNS, numRuns: 5_000 });
});

it("reads back any strings that were written as CSV, in any split", () => {
	const table = fc.array(fc.record({ a: textOf(10), b: textOf(4) }), { maxLength: 6 });
	return fc.assert(
		fc.asyncProperty(
			table,
			fc.constantFrom(...",;\t|"),
			fc.integer({ min: 5, max: 40 }),
			async (rows, separator, partitionBytes) => {
				const path = await write("csv", rows, { separator, escapeFormulas: false });
				expect((await read("csv", path, { partitionBytes })).rows).toEqual(rows);
			},
		),
		RUNS,
	);
});

it("does not take a table inside a quoted field for rows, however many partitions it spans", async () => {
	const rows = [
		{ a: "1", b: "x,y\n".repeat(100_000) },
		{ a: "2", b: "z" },
	];
	const found = await read("csv", await write("csv", rows), { partitionBytes: 90_000 });
	expect(found.partitions).toHaveLength(5);
	expect(found.rows).toEqual(rows);
});

it("gives the same rows and problems with and without the fast path", () => {
	const unit = fc.constantFrom(...'111\r\t\0"a  \u00a0東', '"1"', '"a,""b"', '"\n"');
	const fields = fc.array(fc.string({ unit, maxLength: 2 }), { maxLength: 4 });
	const line = fc.tuple(fields, fc.constantFrom("\n", "\n", "\r\n", "")).map(([all, ending]) => all.join() + ending);
	const text = fc.string({ unit: line, maxLength: 8, size: "max" });
	const dialect = fc.record({
		names: fc.subarray(["a", "b", "c"], { minLength: 1 }),
		separator: fc.constantFrom(...",,,\t\0東1"),
		quotes: fc.constantFrom(true, true, false),
	});
	const property = fc.property(text, dialect, (text, dialect) => {
		const layout = { ...dialect, trim: false, offset: 0, isPointAmbiguous: false };
		const parse = () => {
			const parser = new RowParser(layout, { columns: { b: "number" } }, 1);
			return [parser.push(text.replaceAll(",", dialect.separator)), parser.problems, parser.isOpen];
		};
		const fast = parse();
		vi.mocked(loadText).mockReturnValueOnce(false);
		expect(fast).toEqual(parse());
	});
	fc.assert(property, { numRuns: 5_000 });
});
