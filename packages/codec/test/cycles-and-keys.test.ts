import { isDeepStrictEqual } from "node:util";
import {
	ByteWriter,
	completeValue,
	copyWith,
	decodeArguments,
	decodeValue,
	encodeArguments,
	encodeError,
	encodeValue,
	registerValueKind,
	takeLate,
} from "@skein/codec";
import { isSkeinError, SkeinError } from "@skein/kernel";
import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";

// biome-ignore lint/suspicious/noExplicitAny: the values refer to themselves in many shapes
type Loose = any;

const writer = new ByteWriter();

function encoded(write: () => void): Uint8Array {
	writer.reset();
	write();
	return writer.bytes.slice(0, writer.position);
}
const decoded = (bytes: Uint8Array): Loose => decodeValue(bytes, 0, bytes.length);
const sent = (value: unknown): Loose => decoded(encoded(() => encodeValue(writer, value, "result")));
const thrown = (error: unknown): Loose => decoded(encoded(() => encodeError(writer, error)));
const hide = <T extends object>(error: T, key: string, value: unknown): T =>
	Object.defineProperty(error, key, { value, configurable: true });

/** Containers of all kinds, with random edges between them. The root is on a cycle. */
const graphs = fc
	.tuple(
		fc.array(fc.nat(4), { minLength: 1, maxLength: 12 }),
		fc.array(fc.tuple(fc.nat(), fc.nat()), { maxLength: 40 }),
	)
	.map(([kinds, edges]) => {
		const nodes: Loose[] = kinds.map((kind) => [{}, [], new Map(), new Set(), Object.create(null)][kind]);
		for (const [key, [from, to]] of [[0, 0] as const, ...edges].entries()) {
			const [node, other] = [nodes[from % nodes.length], nodes[to % nodes.length]];
			if (Array.isArray(node)) node.push(other, key);
			else if (node instanceof Map) node.set(key % 2 === 0 ? key : other, other);
			else if (node instanceof Set) node.add(other);
			else node[`k${key}`] = other;
		}
		return nodes[0];
	});

/** Numbers the objects in the order in which they are met, so that equal lists mean equal identities. */
function outline(root: object): unknown[] {
	const nodes = new Map([[root, 0]]);
	const name = (member: Loose): unknown => {
		if (typeof member !== "object") return `${member}`;
		return nodes.get(member) ?? nodes.set(member, nodes.size).get(member);
	};
	return Array.from(nodes.keys(), (node: Loose) => [
		Object.getPrototypeOf(node)?.constructor.name,
		(node instanceof Map || node instanceof Set ? [...node.entries()] : Object.entries(node)).flat().map(name),
	]);
}

describe("a value with cycles", () => {
	it("arrives with the same objects in the same places, and is copied so", () => {
		fc.assert(
			fc.property(graphs, (graph) => {
				expect(outline(sent(graph))).toEqual(outline(graph));
				expect(outline(copyWith(graph, (leaf) => leaf) as object)).toEqual(outline(graph));
			}),
		);
	});
	it("shares its objects with the other arguments", () => {
		const child: Loose = { name: "child" };
		child.parent = { children: [child], when: new Date(5), found: /(?<x>b)/.exec("abc") };
		const bytes = encoded(() => encodeArguments(writer, [1, child.parent, child]));
		const [one, parent, same]: Loose[] = decodeArguments(bytes, 0, bytes.length);
		expect([one, parent.when, parent.found.groups.x]).toEqual([1, new Date(5), "b"]);
		expect(parent.children[0]).toBe(same);
		expect(same.parent).toBe(parent);
	});
	it("may be a list of any length", () => {
		const first: Loose = { at: 0, next: undefined };
		for (let last = first; last.at < 50_000; last = last.next) last.next = { at: last.at + 1, next: undefined, last };
		let node = sent(first);
		while (node.next?.last === node) node = node.next;
		expect(node.at).toBe(50_000);
	});
	it("is not looked for in every hole of a sparse array", () => {
		expect(() => sent(new Array(4e9))).toThrow("a collection of 4000000000 members");
	});
	it("is not sent again for each path through it", () => {
		const nodes: Loose[] = Array.from({ length: 60 }, () => ({}));
		for (const node of nodes) node.others = nodes;
		expect(encoded(() => encodeValue(writer, nodes, "result")).length).toBeLessThan(500);
	});
	it("does not copy a large buffer for each lap", () => {
		const own = new ByteWriter();
		own.attachments = [];
		const copies = vi.spyOn(own, "copyToAttach");
		const image: Loose = { pixels: new Uint8Array(1 << 20) };
		image.self = image;
		encodeValue(own, image, "result");
		expect(own.attachments).toHaveLength(1);
		expect(copies.mock.calls.length).toBeLessThan(8);
	});
	it("does not copy a long string for each lap", () => {
		const own = new ByteWriter();
		const page: Loose = { text: "x".repeat(1 << 20) };
		page.self = page;
		encodeValue(own, page, "result");
		expect(own.bytes.length).toBeLessThan(10 << 20);
	});
	it("is refused with the path to what cannot be sent", () => {
		const root: Loose = { self: undefined, list: [new Map([["key", { onDone() {} }]])] };
		root.self = root;
		writer.reset();
		expect(() => encodeArguments(writer, [1, root])).toThrow(
			'argument 2, .list[0].get("key").onDone: a function cannot cross threads',
		);
		expect([writer.position, writer.busy]).toEqual([0, false]);
	});
	it("gives value kinds complete parts, and waits for those that take time", async () => {
		class Box {
			readonly content: Loose;
			constructor(content: unknown) {
				this.content = content;
			}
		}
		registerValueKind<Box>({
			tag: "test.box",
			is: (value) => value instanceof Box,
			write: (box, out) => out.add(box.content),
			read: async (input) => JSON.stringify(input.next()),
		});
		const root: Loose = { box: new Box({ deep: [1] }) };
		root.self = root;
		const back = await completeValue(sent(root), takeLate()!);
		expect(back.self.box).toBe('{"deep":[1]}');
		root.box.content.root = root;
		expect(() => sent(root)).toThrow("a cycle cannot pass through an instance that has its own write and read");
	});
	it("gives a value or a SkeinError, whichever byte is changed", () => {
		fc.assert(
			fc.property(graphs, fc.nat(), fc.nat(255), (graph, at, byte) => {
				const bytes = encoded(() => encodeValue(writer, [graph, hide(new Error("x"), "graph", graph)], "result"));
				bytes[at % bytes.length] = byte;
				try {
					decoded(bytes);
				} catch (error) {
					expect(isSkeinError(error)).toBe(true);
				}
			}),
		);
	});
	it("leaves the next message in the form that it had before", () => {
		const cycle: Loose = {};
		cycle.self = cycle;
		sent(cycle);
		const shared = { a: [1] };
		expect(Buffer.from(encoded(() => encodeValue(writer, [shared, shared], "result"))).toString("hex")).toBe(
			"a2dc1b018161a101cba101",
		);
	});
});

describe.each([
	["sent", sent],
	["thrown", thrown],
])("when it is %s", (_, pass) => {
	const JSON_TEXT = '{"__proto__":{"polluted":1},"constructor":{"prototype":{"polluted":1}}}';

	it("an object keeps keys that objects inherit, and no prototype changes", () => {
		const bare = Object.assign(Object.create(null), JSON.parse(JSON_TEXT));
		const [plain, backBare] = pass({ both: [JSON.parse(JSON_TEXT), bare] }).both;
		expect([JSON.stringify(plain), JSON.stringify(backBare)]).toEqual([JSON_TEXT, JSON_TEXT]);
		expect([Object.getPrototypeOf(plain), Object.getPrototypeOf(backBare)]).toEqual([Object.prototype, null]);
		expect(plain.polluted).toBeUndefined();
	});
	it("such a key may lead back to its object", () => {
		const value = {};
		Object.defineProperty(value, "__proto__", { value, enumerable: true });
		const back = pass({ value }).value;
		expect(Object.getOwnPropertyDescriptor(back, "__proto__")?.value).toBe(back);
		expect(Object.getPrototypeOf(back)).toBe(Object.prototype);
	});
	it("a board whose cells know their neighbours arrives whole, in few bytes", () => {
		const cells = Array.from({ length: 64 }, (_, id): Loose => ({ id }));
		for (const cell of cells) cell.near = [-1, 1, -8, 8].flatMap((step) => cells[cell.id + step] ?? []);
		const fields = { cell: cells[0], last: cells[63] };
		for (const value of [fields, Object.assign(new Error("no path"), fields)]) {
			const { cell, last } = pass(value);
			expect(writer.position).toBeLessThan(256 * 1024);
			expect(cell.near[0].near[0]).toBe(cell);
			expect(last.near[0].near[1]).toBe(last);
		}
	});
	it("an error keeps such keys, in itself and in its cause", () => {
		const cause = Object.assign(new Error("inner"), { body: JSON.parse(JSON_TEXT) });
		const fields = Object.getOwnPropertyDescriptors(JSON.parse(JSON_TEXT));
		const error = pass(Object.defineProperties(new TypeError("x", { cause }), fields));
		expect(Object.getPrototypeOf(error)).toBe(TypeError.prototype);
		expect([JSON.stringify(error), JSON.stringify(error.cause.body)]).toEqual([JSON_TEXT, JSON_TEXT]);
	});
	it("an error keeps its cycles", () => {
		const original: Loose = new SkeinError("SKEIN_TASK_LOST", "x", { details: {} });
		original.details.failed = [original];
		hide(original, "cause", Object.assign(new RangeError("inner"), { outer: original }));
		const error = pass(original);
		expect(isSkeinError(error, "SKEIN_TASK_LOST")).toBe(true);
		expect(error.details.failed).toSatisfy(([one]) => one === error);
		expect(error.cause.outer).toBe(error);
		expect(error.cause).toBeInstanceOf(RangeError);
		expect(Object.keys(error)).not.toContain("cause");
	});
	it("errors leave out non-enumerable fields beyond 64 KiB for the whole value, but keep small ones", () => {
		const failure = (size: number) => hide(hide(new Error("x"), "response", { body: "x".repeat(size) }), "code", "E1");
		expect(Object.getOwnPropertyNames(pass(failure(1_500_000))).sort()).toEqual(["code", "message", "stack"]);
		expect(pass(hide(new Error("x"), "body", "x".repeat(65_536))).body).toBeUndefined();
		const failures = Array.from({ length: 3 }, () => failure(25_000));
		const nested = failures.map((one) => hide(new Error("outer"), "inner", one));
		for (const errors of [pass(failures), pass(nested).map(({ inner }: Loose) => inner)]) {
			const fields = errors.map(({ code, response }: Loose) => `${code} ${response?.body.length}`);
			expect(fields).toEqual(["E1 25000", "E1 25000", "E1 undefined"]);
		}
	});
	it("many errors that share a non-enumerable field are not each searched at length", () => {
		let reads = 0;
		const row = Object.defineProperty({}, "id", { enumerable: true, get: () => ++reads });
		const input = Array.from({ length: 1000 }, () => Object.create(null, Object.getOwnPropertyDescriptors(row)));
		input.push({ onDone() {} });
		const errors: Error[] = [];
		for (let at = 0; at < 300; at++) {
			const error = hide(hide(new Error("x"), "input", input), "all", errors);
			errors.push(hide(hide(error, "previous", errors.at(-1)), "stack", ""));
		}
		expect(pass(new AggregateError(errors)).errors).toHaveLength(300);
		expect(reads).toBeLessThan(50_000);
		expect(writer.position).toBeLessThan(100_000);
	});
	it("an error's non-enumerable getters are not called", () => {
		const get = vi.fn();
		pass(Object.defineProperty(new Error("x"), "body", { get }));
		expect(get).not.toHaveBeenCalled();
	});
	it("an error keeps the non-enumerable fields that can be sent, and they stay so", () => {
		const original = hide(new Error("x", { cause: hide(new Error("inner"), "status", 404) }), "issues", [{ at: 1n }]);
		hide(original, "owner", { error: original });
		hide(original, "socket", { write() {} });
		hide(original, "file", new Blob(["a"]));
		Object.defineProperty(original, "broken", {
			get() {
				throw new Error("boom");
			},
		});
		const error = pass(original);
		expect(Object.getOwnPropertyNames(error).sort()).toEqual(["cause", "issues", "message", "owner", "stack"]);
		expect(Object.keys(error)).toEqual([]);
		expect(isDeepStrictEqual([error.issues, error.cause.status], [[{ at: 1n }], 404])).toBe(true);
		expect(error.owner.error).toBe(error);
	});
});

it("a large value of small parts is not encoded again for each lap through its cycle", () => {
	let laps = 0;
	const order: Loose = {
		get id() {
			laps += 1;
			return 7;
		},
		lines: Array.from({ length: 5_000 }, (_, at) => ({ name: `line ${at}` })),
	};
	order.self = order;
	const copy = sent(order);
	expect([copy.self === copy, copy.lines.length]).toEqual([true, 5_000]);
	expect(laps).toBeLessThanOrEqual(6);
});

it("a large value without a cycle that has one object at two depths arrives with two", () => {
	const shared = { a: { b: 1 } };
	const copy = sent(["x".repeat(20_000), shared, [[[shared]]]]);
	expect(copy[2][0][0][0]).toEqual(shared);
	expect(copy[2][0][0][0]).not.toBe(copy[1]);
});

it("a thrown SuppressedError keeps both of its errors, even if they are large or have a function", () => {
	const failure = (message: string) => Object.assign(new Error(message), { retry() {}, body: "x".repeat(100_000) });
	const suppress = (error: Error, suppressed: Error): Error =>
		hide(hide(Object.assign(new Error(), { name: "SuppressedError" }), "error", error), "suppressed", suppressed);
	const { error, suppressed } = thrown(suppress(failure("close"), suppress(failure("flush"), failure("query"))));
	expect([error, suppressed.error, suppressed.suppressed]).toMatchObject(
		["close", "flush", "query"].map((message) => ({ message, retry: "[function retry]" })),
	);
});

it("an object that inherits from an empty one without a prototype arrives without a prototype", () => {
	const arrived = sent(Object.assign(Object.create(Object.create(null)), { page: "2" }));
	expect([Object.getPrototypeOf(arrived), { ...arrived }]).toEqual([null, { page: "2" }]);
	const withDefaults = Object.create(Object.assign(Object.create(null), { page: "1" }));
	expect(() => sent(withDefaults)).toThrow("an object with a custom prototype");
});
