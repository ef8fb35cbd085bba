// Tests generated codecs and checks with cycles, and with keys that every object inherits.
import { ByteWriter, decodeValue, encodeValue, registerValueKind } from "@skein/codec";
import { createFunctionCodec, createResultCheck } from "@skein/codec/typed";
import { generateCodec, parseTypeText, type TupleModel, type TypeModel } from "@skein/macros/project";
import { expect, it } from "vitest";
import { codecOf } from "./codec-of.ts";

interface Link {
	at: unknown;
	next: Link | null;
}

const member = (name: string, type: TypeModel) => ({ name, type, optional: false });
const linkOf = (at: "number" | "string"): TypeModel => ({
	kind: "recursive",
	of: {
		kind: "object",
		members: [
			member("at", { kind: at }),
			member("next", { kind: "union", of: [{ kind: "self", up: 0 }, { kind: "null" }] }),
		],
		index: undefined,
	},
});
const takes = (type: TypeModel): TupleModel => ({ kind: "tuple", items: [{ type, optional: false }], rest: undefined });
const parsed = (text: string): TupleModel => parseTypeText(text) as TupleModel;

function ring(length: number, last: unknown = length - 1): Link {
	const links = Array.from({ length }, (_, at): Link => ({ at: at === length - 1 ? last : at, next: null }));
	for (const [at, link] of links.entries()) link.next = links[(at + 1) % length]!;
	return links[0]!;
}

// This is the first test, because a thread that has encoded a cycle checks in another way.
it("a result with a cycle is checked before it is encoded", () => {
	const { generated } = codecOf(takes({ kind: "number" }), linkOf("number"));
	const check = createResultCheck("test/f", generated!);
	expect(check(ring(3))).toBeUndefined();
	expect(check(ring(20_000, "x"))?.message).toContain("expected number");
});

it.each([1, 3, 20_000])("a ring of %i fits its recursive type", (length) => {
	const [first] = codecOf(takes(linkOf("number"))).decoded([ring(length)]) as [Link];
	let link = first;
	for (let step = 0; step < length; step++) link = link.next!;
	expect(link).toBe(first);
});

it.each([2, 5_000])("a wrong value at the end of a ring of %i is found", (length) => {
	expect(() => codecOf(takes(linkOf("number"))).decoded([ring(length, "x")])).toThrow(
		/next\.at: expected number, got string "x"/,
	);
});

it("a long ring fits the second of two options that look alike", () => {
	const codec = codecOf(takes({ kind: "union", of: [linkOf("number"), linkOf("string")] }));
	const texts = ring(3_000);
	for (let link = texts; typeof link.at === "number"; link = link.next!) link.at = "x";
	expect(codec.decoded([texts])).toHaveLength(1);
	expect(() => codec.decoded([ring(3_000, "x")])).toThrow("expected");
});

it.each([1, 2, 5])("a ring of %i is not encoded again for each lap", (length) => {
	let reads = 0;
	const first = Object.defineProperty(ring(length), "at", { get: () => ++reads });
	const { generated } = codecOf(takes(linkOf("number")));
	expect(generated!.encodeArguments(new ByteWriter(), [first])).toBe(false);
	expect(reads).toBeLessThanOrEqual(3);
});

it("a value that two recursive types describe at once is not taken for a cycle", () => {
	const list: TypeModel = {
		kind: "recursive",
		of: {
			kind: "object",
			members: [
				member("items", { kind: "array", item: { kind: "self", up: 1 } }),
				member("next", { kind: "union", of: [{ kind: "self", up: 0 }, { kind: "null" }] }),
			],
			index: undefined,
		},
	};
	const codec = codecOf(takes({ kind: "recursive", of: { kind: "union", of: [{ kind: "number" }, list] } }));
	const value = { items: [1, 1, { items: [1], next: null }], next: null };
	expect(codec.encodeArguments(new ByteWriter(), [value])).toBe(true);
});

it("a cycle in the contents of a shared value is checked, although the message has none", () => {
	class Stored {
		readonly writer = new ByteWriter();
	}
	registerValueKind<Stored>({
		tag: "test.stored",
		is: (value) => value instanceof Stored,
		write: ({ writer }, out) => out.add(writer.bytes.subarray(0, writer.position)),
		read(input) {
			const bytes = input.next() as Uint8Array;
			return decodeValue(bytes, 0, bytes.length);
		},
	});
	const sent = (contents: Link): Link => {
		const stored = new Stored();
		encodeValue(stored.writer, contents, "contents");
		return codecOf(takes(linkOf("number"))).decoded([stored])[0] as Link;
	};
	const first = sent(ring(2));
	expect(first.next!.next).toBe(first);
	expect(() => sent(ring(100, "x"))).toThrow(/next\.at: expected number, got string "x"/);
});

it("a cycle through a part of unknown type leads back to the same object", () => {
	const root = { name: "a", data: {} };
	root.data = { root };
	const [back] = codecOf(parsed("[{ name: string; data: unknown }]")).decoded([root]) as [{ data: { root: unknown } }];
	expect(back.data.root).toBe(back);
});

it("the checks that 0.3.0 generated ask for a new build when they meet a cycle", () => {
	const source = generateCodec({ parameters: takes(linkOf("number")), result: { kind: "undefined" } });
	const earlier = source.replace(/^if \(k\.visit .*$/gm, "");
	const codec = createFunctionCodec("p/f", new Function(`return ${earlier}`)());
	expect(() => codec.encodeArguments(new ByteWriter(), [ring(2)])).toThrow("build the program again");
});

it("inherited names are keys of a record, and are checked like others", () => {
	const codec = codecOf(parsed("[{ [key: string]: number }]"));
	const json = '{"__proto__":1,"constructor":2}';
	expect(JSON.stringify(codec.decoded([JSON.parse(json)])[0])).toBe(json);
	expect(() => codec.decoded([JSON.parse('{"__proto__":{}}')])).toThrow(".__proto__: expected number, got object");
});

it("an optional member with an inherited name may be absent", () => {
	const codec = codecOf(parsed("[{ constructor?: string; __proto__?: string }]"));
	expect(codec.decoded([{}])).toEqual([{}]);
	expect(() => codec.decoded([{ constructor: 1 }])).toThrow(".constructor: expected string, got number 1");
});
