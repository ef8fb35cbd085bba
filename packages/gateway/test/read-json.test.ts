import { type ManifestFunction, parseTypeText } from "@skein/macros/types";
import { describe, expect, it, vi } from "vitest";
import { Value } from "../src/generated/google/protobuf/struct.js";
import { readValue } from "../src/grpc/read-value.js";
import { compileReader } from "../src/json/compile-reader.js";
import { parseJson } from "../src/json/parse-json.js";
import { readArguments } from "../src/json/read-arguments.js";
import { MISMATCH, ReadState } from "../src/json/read-state.js";
import { writeJson } from "../src/json/write-json.js";
import { writeExact } from "../src/python/exact-json.js";

/** What a function with one parameter of this type gets for the JSON text, or the reason why it gets nothing. */
function read(type: string, json: string): unknown {
	const state = new ReadState(json.length);
	const args = compileReader(parseTypeText(`[${type}]`)!)(parseJson(`[${json}]`), state);
	if (args !== MISMATCH) return (args as unknown[])[0];
	const { message, details } = state.error("my-app/f", ["x"]);
	return `${details.pointer}: ${message.replace("my-app/f: argument 1 (x)", "")}`;
}

const BIG = "9007199254740993";
const DAY = new Date("2024-05-01T08:00:00Z");

it.each(["unknown", "{ [key: string]: { a: number } }"])("keys that objects inherit are data in %s", (type) => {
	const json = '{"__proto__":{"a":1},"constructor":{"a":1152921504606847000}}';
	const value = read(type, json);
	expect(Object.getPrototypeOf(value)).toBe(Object.prototype);
	expect(writeJson(value, false)).toBe(json);
});

it("such keys are data in a Value of gRPC, too", () => {
	const json = '[{"__proto__":{"a":[null,true,"é",1.5,{},[]]},"constructor":"","":0}]';
	expect(JSON.stringify(readValue(Value.encode(Value.wrap(JSON.parse(json))).finish()))).toBe(json);
});

it.each([true, false])("a result with a cycle is refused (plain: %s)", (isPlain) => {
	const list: unknown[] = [];
	list.push(isPlain ? list : new Set([list]));
	expect(() => writeJson(list, isPlain)).toThrow(expect.objectContaining({ code: "SKEIN_CODEC_UNSENDABLE" }));
});

describe("an argument as people send it", () => {
	it.each([
		["number", "3", 3],
		["string", '"3"', "3"],
		["bigint", "3", 3n],
		["bigint", BIG, BigInt(BIG)],
		["bigint", `"-${BIG}"`, -BigInt(BIG)],
		["bigint", "9007199254740994", 9007199254740994n],
		["bigint", "1234567890123456768", 1234567890123456768n],
		["bigint", "1234567890123456800", 1234567890123456800n],
		["bigint", `${BIG}.0`, BigInt(BIG)],
		["bigint", "1.2345678901234567891E+19", 12345678901234567891n],
		["number | bigint", "1.2345678901234567e+30", 1.2345678901234567e30],
		["unknown", "[1.2345678901234567891e19, 1.2345678901234567e2]", [12345678901234567000, 123.45678901234567]],
		["bigint", "-1.5e30", -15n * 10n ** 29n],
		["bigint", "1000000000000000019884624838656", BigInt(1e30)],
		["number", "1152921504606846976", 2 ** 60],
		["Float64Array", "[1152921504606846976]", Float64Array.of(2 ** 60)],
		["unknown", '{ "a": [1152921504606846976] }', { a: [2 ** 60] }],
		["number | bigint", BIG, BigInt(BIG)],
		["number", "590295810358705700000", 2 ** 69],
		["number", "9007199254740994", 9007199254740994],
		["string", `"${BIG}"`, BIG],
		[
			"unknown",
			'{ "a": [1, "\\"9007199254740993", -0.12345678901234567890] }',
			{ a: [1, `"${BIG}`, -0.12345678901234568] },
		],
		["Date", '"2024-05-01T08:00:00Z"', DAY],
		["Date", '"2024-05-01 10:00:00.000000+02:00"', DAY],
		["Date", '"2024-05-01t03:00-0500"', DAY],
		["Date", '"Wed, 01 May 2024 08:00:00 GMT"', DAY],
		["Date", '"2024-05-01"', new Date("2024-05-01T00:00:00Z")],
		["string | Date", '"2024-05-01"', "2024-05-01"],
		["Date | null", "null", null],
		["{ a?: number }", '{ "a": null }', {}],
		["{ a?: number | null }", '{ "a": null }', { a: null }],
		["{ a: number | undefined }", "{}", { a: undefined }],
		["{ [key: string]: number }", '{ "any": 1 }', { any: 1 }],
		["Map<string, number>", '{ "a": 1 }', new Map([["a", 1]])],
		["Map<number, Date>", '[[1, "2024-05-01T08:00Z"]]', new Map([[1, DAY]])],
		["Set<number>", "[1, 1]", new Set([1])],
		["Uint8Array", '"aGk="', new Uint8Array([104, 105])],
		["Uint8Array", "[104, 105]", new Uint8Array([104, 105])],
		["Float32Array", "[0.5]", new Float32Array([0.5])],
		["URL", '"https://a.example/b"', new URL("https://a.example/b")],
		["Recursive<{ of: Array<Self<0>> }>", '{ "of": [{ "of": [] }] }', { of: [{ of: [] }] }],
	])("of type %s takes %s", (type, json, value) => {
		expect(read(type, json)).toEqual(value);
	});

	it.each([
		["number", '"3"', '#/0: : expected number, got string "3"'],
		["number", BIG, `#/0: : expected number, got ${BIG}, which a number cannot represent exactly`],
		[
			"unknown",
			`{ "a": ${BIG} }`,
			`#/0/a: , .a: expected a number or a string, got ${BIG}, which a number cannot represent exactly`,
		],
		["number", "1e999", "#/0: : expected number, got number Infinity"],
		["string", "3", "#/0: : expected string, got number 3"],
		["bigint", "1.5", "#/0: : expected bigint as a string or a whole number, got number 1.5"],
		["{ a: number }", "{}", "#/0/a: , .a: expected number, got nothing"],
		[
			"{ width?: number }",
			'{ "widht": 1 }',
			'#/0/widht: , .widht: the type has no such property; did you mean "width"?',
		],
		["Array<{ b: boolean }>", '[{ "b": true }, { "b": 1 }]', "#/0/1/b: , [1].b: expected boolean, got number 1"],
		['{ "a/b~": number }', '{ "a/b~": null }', '#/0/a~1b~0: , ["a/b~"]: expected number, got null'],
		["[number, string?]", '[1, "a", 2]', "#/0/2: , [2]: expected nothing more, got number 2"],
		["Uint8Array", "[256]", "#/0: : expected Uint8Array as a base64 string or an array of bytes, got array of 1"],
		["Int8Array", "[128]", "#/0: : expected Int8Array as an array of numbers within its range, got array of 1"],
		[
			'{ kind: "circle"; r: number } | { kind: "square"; a: number }',
			'{ "r": "1", "kind": "circle" }',
			'#/0/r: , .r: expected number, got string "1"',
		],
		[
			'{ kind: "circle"; r: number } | { kind: "square"; a: number }',
			'{ "r": 1, "kind": "cube" }',
			'#/0/kind: , .kind: expected "circle" | "square", got string "cube"',
		],
	])("of type %s does not take %s, and says where", (type, json, why) => {
		expect(read(type, json)).toBe(why);
	});

	it.each(["2024-05-01T10:00:00", "01/05/2024", "1.5.2024", "2024-02-30", "2024-05-01T25:00Z", "today", ""])(
		"of type Date does not take %j, which may mean several days or none",
		(text) => {
			expect(read("Date", JSON.stringify(text))).toMatch(/^#\/0: : expected Date as a string with a time zone/);
		},
	);

	it("may be a whole number of up to 100,000 digits, also as a string", () => {
		const digits = "7".repeat(100_000);
		for (const json of [digits, `"${digits}"`]) expect(read("bigint", json) === BigInt(digits)).toBe(true);
		expect(read("bigint", `${digits}7`)).toMatch(/expected bigint of at most 100000 digits, got a number of 100001 /);
	});

	it("is refused when it is too deep, or fits in too many ways to try", () => {
		const deep = `${"[".repeat(600)}${"]".repeat(600)}`;
		expect(read("unknown", deep)).toMatch(/the value is too complex to validate$/);
		const manyWays = "Recursive<{ a: Self<0> } | { a: Self<0>; b?: number } | null>";
		const nested = `${'{ "a": '.repeat(60)}1${" }".repeat(60)}`;
		expect(read(manyWays, nested)).toMatch(/^#\/0/);
	});
});

it("a result that JSON has no form for can be sent back as an argument", () => {
	const value = {
		map: new Map([["a", 1n]]),
		set: new Set([DAY]),
		bytes: Buffer.from("hi"),
		numbers: new Float32Array([0.5]),
		url: new URL("https://a.example/"),
	};
	const text = writeJson(value, false);
	expect(text).toBe(
		'{"map":[["a","1"]],"set":["2024-05-01T08:00:00.000Z"],"bytes":"aGk=","numbers":[0.5],"url":"https://a.example/"}',
	);
	const type = "{ map: Map<string, bigint>; set: Set<Date>; bytes: Buffer; numbers: Float32Array; url: URL }";
	expect(read(type, text)).toEqual(value);
	expect(writeJson(undefined, true)).toBe("null");
});

it.each([new Map([["a", 1]]), new Set([1]), DAY, new URL("https://a.example/"), 7n, Float32Array.of(0.5), null])(
	"an instance whose class writes a value is written like that value (%#)",
	(data) => {
		// The stand-in for a class that the gateway has not loaded has such a method.
		const instance = { toJSON: () => data };
		expect(writeJson({ a: instance }, false)).toBe(writeJson({ a: data }, false));
		expect(writeJson(instance, false, [])).toBe(writeJson(data, false, []));
		expect(writeExact(instance)).toEqual(writeExact(data));
	},
);

it.each([
	["Blob", () => writeJson({ a: new Blob(["a"]) }, false)],
	["File", () => writeExact([new File(["a"], "a.txt")])],
])("a %s, whose bytes JSON does not get, causes a warning", (name, write) => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	write();
	expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(`a ${name} is written`), expect.anything());
});

describe("an argument on a command line that does not fit as JSON", () => {
	const typed = (type: string, text: string): unknown[] =>
		readArguments(
			{ id: "f", parameters: { names: [] }, types: { parameters: `[${type}]` } } as unknown as ManifestFunction,
			[text],
		);

	it.each([BIG, `{"id":${BIG}}`])("is the text %s for a string", (text) => {
		expect(typed("string", text)).toEqual([text]);
	});
	it.each([
		["unknown", BIG],
		["unknown", `{"id":${BIG}}`],
		["string | { id: number }", `{"id":${BIG}}`],
	])("is refused for %s: %s", (type, text) => {
		expect(() => typed(type, text)).toThrow("which a number cannot represent exactly");
	});
});

describe("Temporal and Float16Array", () => {
	const STRINGS = [
		["Instant", "2024-05-01T10:00:00.000000001Z"],
		["ZonedDateTime", "2024-05-01T10:00:00+02:00[Europe/Berlin][u-ca=hebrew]"],
		["PlainDateTime", "2024-05-01T10:00:00[u-ca=japanese]"],
		["PlainDate", "-000001-05-01"],
		["PlainTime", "10:00:00.5"],
		["PlainYearMonth", "2024-05"],
		["PlainMonthDay", "05-01"],
		["Duration", "-P1DT2H"],
	] as const;

	it.each(STRINGS)("a Temporal.%s is read from its string, and from none that it would cut", (name, text) => {
		const value = read(`Temporal.${name}`, `"${text}"`);
		expect(value).toBeInstanceOf(Temporal[name]);
		expect(writeJson(new Set([value]), false)).toBe(`["${text}"]`);
		expect(compileReader(parseTypeText(`Temporal.${name}`)!)(value, new ReadState(9))).toBe(value);
		for (const [, other] of STRINGS.filter((one) => one[0] !== name))
			expect(read(`Temporal.${name}`, `"${other}"`)).toContain(`expected Temporal.${name} as a string such as "`);
	});

	it.each([
		["PlainYearMonth", "2024-02-10[u-ca=hebrew]"],
		["PlainMonthDay", "1970-02-09[u-ca=hebrew]"],
		["PlainDate", "2024-02-10[u-ca=hebrew]"],
	])("a Temporal.%s of another calendar is read", (name, text) => {
		expect(writeJson(read(`Temporal.${name}`, `"${text}"`), false)).toBe(`"${text}"`);
	});

	it.each(['"2024-02-30"', '{"year":2024,"month":2,"day":30}'])("%s is not a date", (json) => {
		expect(read("Temporal.PlainDate", json)).toContain("expected Temporal.PlainDate as a string");
	});

	it("one that toJSON returns is written as its string", () => {
		const value = { toJSON: () => Temporal.PlainDate.from("2024-05-01") };
		expect([writeJson(value, false), writeExact(value).value.json]).toEqual(['"2024-05-01"', '"2024-05-01"']);
	});

	it("a Float16Array is read from numbers, and sent out of band as the Float32Array that clients know", () => {
		const halves = Float16Array.of(1.5, -2);
		expect(read("Float16Array", "[1.5,-2]")).toStrictEqual(halves);
		const memory = { id: "a", isKept: false, bytes: new Uint8Array(halves.buffer), file: undefined };
		expect(writeExact(halves, () => memory).value).toEqual({
			json: '{"@buffer":0,"type":"Float32Array"}',
			buffers: [Buffer.from(Float32Array.of(1.5, -2).buffer)],
		});
	});
});
