import { expect, it, vi } from "vitest";
import { addService } from "../src/grpc/add-functions.js";
import { functionServices } from "../src/grpc/function-services.js";
import { readFields, writeFields } from "../src/grpc/message-codec.js";
import { declaredFields } from "../src/grpc/message-type.js";
import { ReflectionService } from "../src/grpc/reflection-service.js";
import { fileDescriptor, protoText } from "../src/grpc/service-definitions.js";
import { takeBuffer } from "../src/json/write-json.js";
import { fakeFunction } from "./fake-function.js";

/** What a function with the parameter `x` gets for a request with these fields. */
function received(type: string, fields: Record<string, unknown> | Uint8Array): unknown {
	const fn = fakeFunction(["x"], `[${type}]`);
	const { request } = functionServices([fn])[0]!.methods[0]!;
	const bytes =
		fields instanceof Uint8Array
			? fields
			: writeFields({ ...request, fields: declaredFields(request) }, fields).finish();
	const buffers: Uint8Array[] = [];
	return fn.read(readFields(request, bytes, { buffers, absent: () => undefined }), 100, buffers)[0];
}

it.each([
	["{ a?: string | null; b?: Array<string> | null; c?: unknown; d?: string | number | null }", { x: {} }, {}],
	["{ a: string | null; b: Array<string>; c: string }", { x: {} }, { a: null, b: [], c: "" }],
	["string | null | undefined", {}, undefined],
	["string | null | undefined", { x_is_null: true }, null],
	["string | null | undefined", { x: "", x_is_null: false }, ""],
	["Array<string> | null", { x_is_empty: true }, []],
	["Set<number>", { x: [1, 2] }, new Set([1, 2])],
	["Array<1 | 2>", { x: [2, 1] }, [2, 1]],
	["Float16Array", { x: [1.5] }, Float16Array.of(1.5)],
	["Float32Array | undefined", { x_is_empty: true }, new Float32Array()],
])("%s reads %j as %j", (type, fields, value) => expect(received(type, fields)).toStrictEqual(value));

it("a value of Temporal is a string field", () => {
	expect(received("Temporal.PlainDate", { x: "2024-05-01" })).toBeInstanceOf(Temporal.PlainDate);
	const [dated] = functionServices([fakeFunction(["x"], "[Temporal.PlainDate]")]);
	expect(protoText(dated!)).toContain("string x = 1;");
});

it("rejects a field together with its marker", () => {
	expect(() => received("Array<string> | null", { x: ["a"], x_is_empty: true })).toThrow("set either x or x_is_empty");
});

const [service] = functionServices([fakeFunction(["x", "xIsNull"], "[Array<string> | null | undefined, boolean]")]);

it("markers leave the names and numbers of other fields alone", () => {
	expect(protoText(service!)).toContain(
		"repeated string x = 1;\n  bool xIsNull = 2;\n  bool x_is_null_10000001 = 10000001",
	);
});

it("reflection sends a file with its imports", () => {
	const { messageResponse } = new ReflectionService([fileDescriptor(service!)], []).respond({
		host: "",
		messageRequest: { $case: "fileContainingSymbol", value: "app.FunctionsV2" },
	});
	const { fileDescriptorProto } = messageResponse!.value as { fileDescriptorProto: Buffer[] };
	expect(fileDescriptorProto.map(String)).toEqual(
		["x_is_empty", "ListValue"].map((name) => expect.stringContaining(name)),
	);
});

it("reads every item of a packed list of booleans", () => {
	expect(received("Array<boolean>", Uint8Array.of(0x0a, 3, 1, 0, 1))).toEqual([true, false, true]);
});

it("does not read a string as a number", () => {
	expect(() => received("number", Buffer.from("\x0a\x0812345678"))).toThrow("x was sent with another type");
});

it("bytes inside a value of unknown type arrive as bytes", () => {
	const [fn, image] = [fakeFunction(["x"], "[unknown]"), Uint8Array.of(1, 2)];
	expect(fn.read([{ image: { "@buffer": 0 } }], 100, [image])).toEqual([{ image }]);
});

it.each([
	["Uint8Array | { [key: string]: unknown }", Uint8Array.of(1, 2)],
	["Map<string, unknown> | Uint8Array", Uint8Array.of(1, 2)],
	["Float32Array | Float64Array", Float64Array.of(0.1)],
	["Float32Array | Int32Array", Int32Array.of(2 ** 24 + 1)],
	["Float32Array | Uint8Array", Uint8Array.of(1, 2)],
])("an array that is sent out of band keeps its type in %s", (type, array) => {
	const buffers: Buffer[] = [];
	expect(fakeFunction(["x"], `[${type}]`).read([takeBuffer(array, buffers)], 100, buffers)).toStrictEqual([array]);
});

it.each([
	["number", "9007199254740993", "42", 42],
	["Array<number>", ["abc"], ["1.50"], [1.5]],
	["boolean", "false", 1, true],
	["string", {}, 7, "7"],
	["Array<string>", "ab", ["ab"], ["ab"]],
	["Array<string>", [null], ["null"], ["null"]],
	["Array<number>", [1, undefined], [1, 0], [1, 0]],
])("a result of the type %s cannot be %j, but can be %j", (type, wrong, convertible, converted) => {
	expect(() => received(type, { x: wrong })).toThrow("field x");
	expect(received(type, { x: convertible })).toEqual(converted);
});

it("a rest parameter whose field is a Value may be omitted, and is otherwise a list", async () => {
	const call = vi.fn(async () => "");
	const fn = fakeFunction(["x"], "[...Array<string | null>]", call);
	const unary = vi.fn();
	addService({ unary } as never, functionServices([fn])[0]!, () => true);
	const caller = { client: { functions: { find: () => fn } }, cancelled: new AbortController().signal, context: {} };
	const send = (x: unknown): Promise<unknown> => {
		const bytes = writeFields(functionServices([fn])[0]!.methods[0]!.request, { x }).finish();
		return unary.mock.calls[0]![1](bytes, { ...caller, bytes });
	};
	await expect(send("ab")).rejects.toThrow("must be a list");
	await send(undefined);
	await send(["ab", null]);
	expect(call.mock.calls).toEqual([
		[[], {}],
		[["ab", null], {}],
	]);
});

it.each([
	["number", null, "result"],
	["string", undefined, "result"],
	["Array<string>", null, "result"],
	["Array<{ price: number }>", [{ price: null }], "price"],
	["number | null", null, undefined],
	["{ price?: number; other: string | number | null }", { other: null }, undefined],
	["unknown", null, undefined],
])(
	"a result of the type %s that is %j is sent, with one warning if it lacks a field: %s",
	async (type, value, name) => {
		using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		const result = fakeFunction(["x"], `[${type}]`).parameters.items[0]!.type;
		const fn = { ...fakeFunction([], "[]", async () => value), id: `app/${type}`, result };
		const unary = vi.fn();
		addService({ unary } as never, functionServices([fn])[0]!, () => true);
		const bytes = new Uint8Array();
		const caller = { client: { functions: { find: () => fn } }, cancelled: new AbortController().signal, context: {} };
		for (const _ of [1, 2]) await unary.mock.calls[0]![1](bytes, { ...caller, bytes });
		const expected = name === undefined ? [] : [expect.stringContaining(`${fn.id} has no value for the field ${name}`)];
		expect(warn.mock.calls.map(([message]) => message)).toEqual(expected);
	},
);
