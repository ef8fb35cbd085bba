// Every call gets its own bytes, whatever happens to the sends around it.
import { createRuntime, type Runtime, transfer } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
	contents,
	fixedMemory,
	identity,
	makeFixed,
	makeVanishing,
	PAGE,
	passFixed,
	plainMemory,
	readAll,
	readBytes,
	vanishing,
	yieldFixed,
} from "../fixtures/own-buffers.js";

const FILLS = [1, 2, 3, 4];
const EXPECTED = FILLS.map((fill) => `${PAGE} of ${fill}`);

let node: Runtime;
let program: Runtime;
beforeAll(async () => {
	node = await createRuntime({ transport: "memory://own-buffers", pool: { threads: 1 } });
	program = await createRuntime({ discovery: { static: [node.address] }, pool: { threads: 0 } });
});
afterAll(async () => {
	await program.shutdown();
	await node.shutdown();
});

describe.each([
	["on a thread", () => node],
	["over a link", () => program],
])("%s", (_where, caller) => {
	it("copies an argument that Node cannot transfer, as it was at the spawn", async () => {
		const handles = FILLS.map((fill) => {
			const bytes = fill % 2 === 1 ? fixedMemory(fill) : plainMemory(fill);
			const handle = caller().spawnFn(readBytes, transfer(bytes));
			if (bytes.length > 0) bytes.fill(9);
			return handle;
		});
		expect(await Promise.all(handles)).toEqual(EXPECTED);
	});

	it("does not take a buffer in a later call because a refused one was to transfer it", async () => {
		const [before, after] = [plainMemory(1), plainMemory(2)];
		const refused = [transfer(before), () => undefined, { bytes: transfer(after) }];
		expect(() => caller().spawnFn(readBytes, ...(refused as [never]))).toThrow("a function");
		await Promise.all([before, after].map((bytes) => caller().spawnFn(readBytes, bytes)));
		expect([before, after].map(contents)).toEqual(EXPECTED.slice(0, 2));
	});

	it("copies such memory in results, in nested calls and in the values of a stream", async () => {
		const results = await Promise.all(FILLS.map((fill) => caller().spawnFn(makeFixed, fill)));
		expect(results.map(contents)).toEqual(EXPECTED);
		expect(await caller().spawnFn(passFixed, FILLS)).toEqual(EXPECTED);
		const values: string[] = [];
		for await (const bytes of caller().spawnStream(yieldFixed, FILLS)) values.push(contents(bytes));
		expect(values).toEqual(EXPECTED);
	});

	it.each([
		["ordinary", plainMemory],
		["fixed", fixedMemory],
	])("delivers transferred %s memory in a stream that is an argument", async (_kind, make) => {
		async function* pieces(): AsyncGenerator<Uint8Array> {
			for (const fill of FILLS) yield transfer(make(fill));
		}
		expect(await caller().spawnFn(readAll, pieces())).toEqual(EXPECTED);
	});

	it("fails only the call whose buffer is detached while it is encoded", async () => {
		const refusal = /a transferred buffer was detached before it could be sent/;
		expect(() => caller().spawnFn(identity, vanishing())).toThrow(refusal);
		const failing = expect(caller().spawnFn(makeVanishing)).rejects.toThrow(refusal);
		expect(await Promise.all(FILLS.map((fill) => caller().spawnFn(readBytes, plainMemory(fill))))).toEqual(EXPECTED);
		await failing;
	});

	it("keeps a call apart from one that a getter of its argument makes", async () => {
		let inner: PromiseLike<unknown> | undefined;
		const outer = caller().spawnFn(identity, {
			first: "outer",
			get second() {
				inner = caller().spawnFn(identity, "inner");
				return "outer, too";
			},
		});
		expect([await outer, await inner]).toEqual([{ first: "outer", second: "outer, too" }, "inner"]);
	});
});
