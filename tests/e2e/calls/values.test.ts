// Tests values that many other systems get wrong, on a thread of this node and on another node. These are the rows of
// the table in tests/e2e/README.md.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, isSkeinError, type Runtime } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { repository } from "../../house/planted-tree.js";
import { describeValue, makeLocally, makeValue, sameValue } from "../fixtures/values.js";

const directory = mkdtempSync(join(tmpdir(), "skein-values-"));
let node: Runtime;
let far: Runtime;
let near: Runtime;

beforeAll(async () => {
	node = await createRuntime({ transport: `unix://${join(directory, "n")}`, pool: { threads: 1 } });
	far = await createRuntime({ node: { name: "far" }, pool: { threads: 0 }, discovery: { static: [node.address] } });
	near = await createRuntime({ node: { name: "near" }, pool: { threads: 1 } });
});
afterAll(async () => {
	await Promise.all([far.shutdown(), near.shutdown()]);
	await node.shutdown();
	rmSync(directory, { recursive: true, force: true });
});

const nested = (depth: number): unknown => {
	let value: unknown = 0;
	for (let i = 0; i < depth; i += 1) value = [value];
	return value;
};
const sparse = (): number[] => {
	const list = [1, 2, 3];
	delete list[1];
	return list;
};

function fileOf(text: string): File {
	return new File([text], "a.txt", { type: "text/plain", lastModified: 5 });
}

/** For each row of the table: its first cell, the value, and how the function describes it. */
const travel: readonly (readonly [row: string, value: unknown, seen: string])[] = [
	[
		"`toString`, `valueOf`, `hasOwnProperty` and the like as keys",
		{ toString: 1, hasOwnProperty: 2 },
		"object toString,hasOwnProperty",
	],
	["`__proto__`, `constructor` as keys", makeLocally("proto"), "object __proto__"],
	["`__proto__`, `constructor` as keys", makeLocally("constructor"), "object constructor"],
	["a cycle", makeLocally("cycle"), "object self"],
	["the keys of an object", { b: 1, a: 2 }, "object b,a"],
	["a match of a regular expression", /b/.exec("abc"), "array 0,index,groups of 1"],
	["a getter", Object.defineProperty({}, "x", { enumerable: true, get: () => 7 }), "object x own value 7"],
	["symbol keys, and members that are not enumerable", { [Symbol("s")]: 1, a: 1 }, "object a"],
	["`2 ** 53 + 1` and other numbers beyond 2^53", 2 ** 53 + 2, "number 9007199254740994"],
	["a bigint, of up to 64 KiB", 2n ** 53n + 1n, "bigint 9007199254740993"],
	["`-0`", -0, "number -0"],
	["`NaN`, infinities", NaN, "number NaN"],
	["text with lone surrogates", "a\ud800b\udc00", "string 97,55296,98,56320"],
	["an array with holes", sparse(), "array 0,2 of 3"],
	["an invalid `Date`", new Date(NaN), "date NaN"],
	["one object in two places", ((one) => [one, one])({}), "array 0,1 of 2, apart"],
	["nested up to 512 deep", nested(512), "array 0 of 1"],
	["a `File` or `Blob`", fileOf("short"), "File text/plain a.txt 5 short"],
	["a `File` or `Blob`", fileOf("long".repeat(10_000)), `File text/plain a.txt 5 ${"long".repeat(10_000)}`],
	["a `File` or `Blob`", new Blob(["é"]), "Blob  undefined undefined é"],
];

/** For each row of the table: its first cell, the value, and the code and text of the error. */
const refused: readonly (readonly [row: string, made: string, code: string, words: RegExp])[] = [
	["a getter that throws", "getter", "SKEIN_CODEC_UNSENDABLE", /\.x: reading it threw Error: boom/],
	["nested deeper than 512, also 100,000 deep", "deep", "SKEIN_CODEC_LIMIT", /nested deeper than 512/],
	[
		"a detached buffer, or a view of one",
		"detached",
		"SKEIN_CODEC_UNSENDABLE",
		/a detached ArrayBuffer cannot cross threads/,
	],
	[
		"a class instance, function, symbol, promise, generator",
		"function",
		"SKEIN_CODEC_UNSENDABLE",
		/a function cannot cross threads/,
	],
	[
		"`AbortSignal`, `Headers`, `FormData`, `Request`, `Response`",
		"signal",
		"SKEIN_CODEC_UNSENDABLE",
		/AbortSignal cannot cross threads; the task has its own signal, currentTask\(\)\.signal/,
	],
];

const places: readonly (readonly [string, () => Runtime])[] = [
	["a thread", () => near],
	["another node", () => far],
];

describe.each(places)("to %s and back", (_, runtime) => {
	it.each(travel)("%s: travels", async (_row, value, seen) => {
		expect(await runtime().spawnFn(describeValue, value)).toBe(seen);
		const back = await runtime().spawnFn(sameValue, value);
		if (value instanceof Blob) expect(await describeValue(back)).toBe(seen);
		else expect(back).toStrictEqual(structuredOf(value));
	});

	it("files at any depth, next to each other and in calls at the same time, arrive whole", async () => {
		const [a, b] = [fileOf("a"), fileOf("b")];
		const calls = [[a, { b: new Map([["b", b]]) }], [b], [a, a]].map((files) => runtime().spawnFn(sameValue, files));
		const [first, second, third] = (await Promise.all(calls)) as [[File, { b: Map<string, File> }], [File], File[]];
		const texts = [first[0], first[1].b.get("b")!, second[0], ...third].map((file) => file.text());
		expect(await Promise.all(texts)).toEqual(["a", "b", "b", "a", "a"]);
	});

	it.each(refused)("%s: is refused as argument before anything is sent (%s)", (_row, name, code, words) => {
		const pending = runtime().metrics().pending;
		let error: unknown;
		try {
			runtime().spawnFn(sameValue, makeLocally(name));
		} catch (thrown) {
			error = thrown;
		}
		expect(isSkeinError(error) && error.code).toBe(code);
		expect(String(error)).toMatch(words);
		expect((error as Error).stack!.split("\n    at ").slice(1, 4).join()).toContain("values.test.ts");
		expect(runtime().metrics().pending).toBe(pending);
	});

	it.each(refused)("%s: is the error of the call as result (%s)", async (_row, name, code, words) => {
		const error: unknown = await runtime()
			.spawnFn(makeValue, name)
			.then(undefined, (thrown: unknown) => thrown);
		expect(isSkeinError(error) && error.code).toBe(code);
		expect(String(error)).toMatch(words);
	});
});

/**
 * Returns the value as it must come back. Getters are read. Properties that are not enumerable are lost, and so is the
 * text in which a match was found.
 */
function structuredOf(value: unknown): unknown {
	if (typeof value !== "object" || value === null) return value;
	const clone = structuredClone(value) as { input?: unknown };
	delete clone.input;
	return clone;
}

describe("the table in tests/e2e/README.md", () => {
	it("has exactly the rows that are tested here", () => {
		const page = readFileSync(join(repository, "tests/e2e/README.md"), "utf8");
		const table = page.slice(page.indexOf("| a value |"));
		const rows = table.slice(0, table.indexOf("\n\n")).split("\n").slice(2);
		const cells = rows.map((row) => row.split(" | ")[0]!.replace(/^\| /, ""));
		expect(cells).toEqual([...new Set([...travel, ...refused].map(([row]) => row))]);
	});
});
