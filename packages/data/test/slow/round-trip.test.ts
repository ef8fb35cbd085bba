// Each value that a writer accepts is read back, in the form that docs/DATA-FORMATS.md gives it.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { read, useScratchFiles } from "../formats/scratch-files.js";

const { write } = useScratchFiles();
const RUNS = { numRuns: 20, seed: 1 };

const SPECIAL = [
	...'\0\t\n\r\x1a "#,;|=-a1é\u0085\u00a0\u2028\ufeff\ufffd😀',
	"\ud83d",
	"sep=",
	"Ã©",
	"<html>",
	"PK\x03\x04",
];
const string = fc.oneof(
	fc.string({ unit: fc.constantFrom(...SPECIAL), maxLength: 4 }),
	fc.string({ unit: "binary", maxLength: 4 }),
);
const number = fc.oneof(fc.double(), fc.integer(), fc.constantFrom(0, -0, 1.234, 2 ** 60, Number.NaN, -Infinity));
const json = fc.letrec((tie) => ({
	value: fc.oneof(
		{ maxDepth: 2 },
		fc.oneof(string, number, fc.boolean(), fc.constant(null)),
		fc.array(tie("value"), { maxLength: 3 }),
		fc.dictionary(fc.oneof(string, fc.constant("__proto__")), tie("value"), { maxKeys: 3, noNullPrototype: true }),
	),
})).value;
const VALUES: Record<string, fc.Arbitrary<unknown>> = {
	string,
	number,
	bigint: fc.oneof(fc.bigInt(-(2n ** 63n), 2n ** 63n), fc.bigInt()),
	boolean: fc.boolean(),
	date: fc.oneof(fc.date(), fc.date({ min: new Date("-000001-01-01"), max: new Date("+010001-01-01") })),
	bytes: fc.uint8Array({ maxLength: 4 }),
	json: fc.array(json, { maxLength: 2 }),
};

/** Values repeat, so that Parquet uses dictionaries too. */
const columnOf = (type: string) =>
	fc
		.tuple(fc.array(fc.option(VALUES[type]!), { minLength: 1, maxLength: 4 }), fc.constantFrom(1, 5))
		.map(([values, times]) => Array.from({ length: times }, () => values).flat());

/** JSON has no -0. */
const withoutSign = (value: unknown): unknown =>
	Object.is(value, -0)
		? 0
		: Array.isArray(value)
			? value.map(withoutSign)
			: typeof value === "object" && value !== null
				? Object.fromEntries(Object.entries(value).map(([name, part]) => [name, withoutSign(part)]))
				: value;

function asJson(value: unknown): unknown {
	if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
	if (value instanceof Date) return value.toISOString();
	return value instanceof Uint8Array ? Buffer.from(value).toString("base64") : withoutSign(value);
}

const CAUSES = /half of a surrogate pair|date is invalid|is out of range|JSON has no (?:NaN|-?Infinity)/;

/** Undefined if the writer refuses a value. */
const written = (...args: Parameters<typeof write>): Promise<string | undefined> =>
	write(...args).catch((error: unknown) => {
		expect(error).toMatchObject({ code: "SKEIN_DATA_ROW", message: expect.stringMatching(CAUSES) });
		return undefined;
	});

const TYPES = Object.keys(VALUES);

it.each(TYPES)("reads back each %s from CSV, or refuses it", (type) => {
	const dialect = fc.record({
		separator: fc.constantFrom(...",;\t|"),
		decimal: fc.constantFrom(".", ","),
		header: fc.boolean(),
		isWide: fc.boolean(),
	});
	const isText = ["string", "bytes", "json"].includes(type);
	const property = fc.asyncProperty(columnOf(type), dialect, async (values, { separator, decimal, header, isWide }) => {
		const rowOf = (column1: unknown) => (isWide ? { column1, column2: "x" } : { column1 });
		const path = await written("csv", values.map(rowOf), {
			separator,
			decimal,
			header,
			escapeFormulas: type !== "string",
		});
		if (path === undefined) return;
		const { rows } = await read("csv", path, { header, decimal, columns: { column1: isText ? "string" : type } });
		const textOf = (value: unknown) => (type === "json" ? JSON.stringify(value) : asJson(value));
		expect(rows).toEqual(values.map((value) => rowOf(isText ? (value === null ? "" : textOf(value)) : value)));
	});
	return fc.assert(property, RUNS);
});

it.each(TYPES)("reads back each %s from JSON Lines, or refuses it", (type) => {
	const property = fc.asyncProperty(columnOf(type), async (values) => {
		const path = await written("jsonl", values);
		if (path !== undefined) expect((await read("jsonl", path)).rows).toEqual(values.map(asJson));
	});
	return fc.assert(property, RUNS);
});

it.each(TYPES)("reads back each %s from Parquet, or refuses it", (type) => {
	const name = fc.oneof(string, fc.constantFrom("a.b", "__proto__", "constructor"));
	const property = fc.asyncProperty(columnOf(type), name, async (values, name) => {
		const path = await written(
			"parquet",
			values.map((value) => ({ [name]: value })),
		);
		if (path === undefined) return;
		const { rows } = await read("parquet", path);
		expect(rows.map((row) => Object.entries(row!))).toEqual(
			values.map((value) => [[name, type === "json" ? asJson(value) : value]]),
		);
	});
	return fc.assert(property, RUNS);
});
