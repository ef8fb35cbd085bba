// Tests how the nodes of a cluster get an object and release it. All nodes are in this process.
import { randomUUID } from "node:crypto";
import { createRuntime, type Runtime } from "@skein/runtime";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { ObjectService, type Shared, share } from "../src/index.js";
import { OpenMemoryFile } from "../src/memory-file.js";
import { ArrivingBytes } from "../src/object-memory.js";
import { openObject } from "../src/open-object.js";
import { addressOf } from "./address-of.js";

interface TestNode {
	readonly runtime: Runtime;
	readonly service: ObjectService;
}

const open: Runtime[] = [];
/** Nodes of one machine would not send each other anything. */
beforeEach(() => void vi.spyOn(OpenMemoryFile, "create").mockReturnValue(undefined));
afterEach(async () => {
	vi.restoreAllMocks();
	await Promise.all(open.splice(0).map((runtime) => runtime.shutdown()));
});

/** Each node has a link to all earlier ones. */
async function startNodes(...names: string[]): Promise<TestNode[]> {
	const nodes: TestNode[] = [];
	for (const name of names) {
		const service = new ObjectService();
		const runtime = await createRuntime({
			transport: `memory://${randomUUID()}`,
			node: { name },
			pool: { threads: 0 },
			discovery: { static: nodes.map((node) => node.runtime.address) },
			services: [service],
		});
		open.push(runtime);
		nodes.push({ runtime, service });
	}
	return nodes;
}

const SIZE = 5_000_000;
const shareOn = ({ runtime }: TestNode, byte: number): Promise<Shared<Uint8Array>> =>
	runtime.run(() => share(new Uint8Array(SIZE).fill(byte)));
/** Reads the last byte as a thread of the node would see it. */
const readOn = async ({ runtime }: TestNode, shared: Shared<unknown>): Promise<number> =>
	new Uint8Array((await runtime.spawnBlocking(openObject, addressOf(shared))).memory as SharedArrayBuffer).at(-1)!;
const until = async (isTrue: () => boolean): Promise<void> => {
	while (!isTrue()) await new Promise((turn) => setImmediate(turn));
};

it("eight nodes that fetch an object at once load none with more than two copies", async () => {
	const given = new Map<ArrayBufferLike, number>();
	const { part } = ArrivingBytes.prototype;
	vi.spyOn(ArrivingBytes.prototype, "part").mockImplementation(function (this: ArrivingBytes, start, end) {
		given.set(this.memory, (given.get(this.memory) ?? 0) + end - start);
		return part.call(this, start, end);
	});
	const [owner, ...readers] = await startNodes("owner", ..."abcdefgh");
	const model = await shareOn(owner!, 7);
	const asked = [...readers, ...readers].map((reader) => readOn(reader, model));
	expect(await Promise.all(asked)).toEqual(asked.map(() => 7));
	const copies = [...given.values()].map((bytes) => bytes / model.byteLength);
	expect(copies.toSorted()).toEqual([2, 2, 2, 2]);
});

it("a node whose source goes away gets the rest from the owner", async () => {
	const [owner, a, b, c] = await startNodes("owner", "a", "b", "c");
	const model = await shareOn(owner!, 7);
	await Promise.all([readOn(a!, model), readOn(b!, model)]);
	const { part } = ArrivingBytes.prototype;
	const leaves = vi.spyOn(ArrivingBytes.prototype, "part").mockImplementationOnce(async () => {
		await a!.runtime.shutdown();
		throw new Error("it is gone");
	});
	expect(await readOn(c!, model)).toBe(7);
	expect(leaves).toHaveBeenCalled();
	expect(ArrivingBytes.prototype.part).not.toBe(part);
});

it("a freed object leaves all nodes, and so does one whose owner ends", async () => {
	const [owner, a, b] = await startNodes("owner", "a", "b");
	const [freed, lost] = [await shareOn(owner!, 1), await shareOn(owner!, 2)];
	expect(await Promise.all([readOn(a!, freed), readOn(b!, lost), readOn(a!, lost)])).toEqual([1, 2, 2]);
	const has = ({ service }: TestNode, shared: Shared<unknown>): boolean =>
		service.objects.find(addressOf(shared).id) !== undefined;
	await freed.free();
	await until(() => !has(a!, freed));
	expect([has(owner!, freed), has(a!, lost), has(b!, lost)]).toEqual([false, true, true]);
	await owner!.runtime.shutdown();
	await until(() => !has(a!, lost) && !has(b!, lost));
	for (const shared of [freed, lost])
		await expect(readOn(b!, shared)).rejects.toMatchObject({ code: "SKEIN_OBJECT_GONE" });
});

it("objects of two programs of one name are distinguished", async () => {
	const [one, two, reader] = await startNodes("twin", "twin", "twin");
	const [first, second] = [await shareOn(one!, 1), await shareOn(two!, 2)];
	expect([await readOn(reader!, first), await readOn(reader!, second)]).toEqual([1, 2]);
});
