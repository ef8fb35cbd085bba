// Tests memory on nodes in other processes, over Unix sockets and TCP.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Duration, type Runtime } from "skein";
import { allocate, type RemoteMemory } from "skein/objects";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture, type NodeProcess, REGISTER, startNode } from "../../support/start-node.js";
import { fillAndSum } from "../fixtures/memories.js";

const directory = mkdtempSync(join(tmpdir(), "skein-memory-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe.each([`unix://${join(directory, "far")}`, "tcp://127.0.0.1:0"])("memory of a node at %s", (address) => {
	let node: NodeProcess;
	let runtime: Runtime;
	let memory: RemoteMemory;
	beforeAll(async () => {
		node = await startNode("far", address, "--entry", fixture("memories.ts"));
		runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
		memory = await runtime.place().onNode("far").allocate("20Mi");
	});
	afterAll(async () => {
		await runtime.shutdown();
		await node.stop();
	});

	it("has what was written, and is zero elsewhere", async () => {
		expect([memory.node, memory.byteLength]).toEqual(["far", 20 * 1024 * 1024]);
		await memory.write(3, new Uint8Array([1, 2, 3]));
		await memory.write(8, new Uint16Array([0x0201, 0x0403]).subarray(1));
		await memory.write(12, new Uint8Array(new SharedArrayBuffer(1)).fill(9));
		expect([...(await memory.read(2, 11))]).toEqual([0, 1, 2, 3, 0, 0, 3, 4, 0, 0, 9]);
		expect(await memory.read(memory.byteLength, 0)).toEqual(new Uint8Array());
	});

	it("takes more than goes at once, in its order", async () => {
		const numbers = Uint32Array.from({ length: 4_000_000 }, (_, i) => i);
		await memory.write(1024, numbers);
		const read = await memory.read(1024, numbers.byteLength);
		expect(Buffer.compare(read, new Uint8Array(numbers.buffer))).toBe(0);
	});

	it.each([
		[-1, 1],
		[0.5, 1],
		[Number.NaN, 1],
		[0, 20 * 1024 * 1024 + 1],
		[20 * 1024 * 1024, 1],
		[Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER],
		[2 ** 53, 2 ** 53],
		[1, -1],
		[Number.POSITIVE_INFINITY, 0],
	])("refuses the offset %d with %d bytes", async (offset, length) => {
		await expect(memory.read(offset, length)).rejects.toMatchObject({ code: "SKEIN_MEMORY_BOUNDS" });
		if (length === 1)
			await expect(memory.write(offset, new Uint8Array(1))).rejects.toMatchObject({ code: "SKEIN_MEMORY_BOUNDS" });
	});

	it("is gone when it was freed, and cannot be freed twice", async () => {
		const gone = { code: "SKEIN_MEMORY_GONE" };
		const other = await runtime.run(() => allocate(1000));
		const reading = other.read(0, 1000);
		await other.free();
		expect((await reading).length).toBe(1000);
		await expect(other.free()).rejects.toMatchObject(gone);
		await expect(other.read(0, 1)).rejects.toMatchObject(gone);
		await expect(other.write(0, new Uint8Array(1))).rejects.toMatchObject(gone);
		await other[Symbol.asyncDispose]();
		expect(await memory.read(0, 1)).toHaveLength(1);
	});

	it("serves tasks, and cannot be sent to others", async () => {
		expect(await runtime.spawnFn(fillAndSum, 100)).toBe(700);
		expect(() => runtime.spawnFn(fillAndSum, memory as unknown as number)).toThrow(
			expect.objectContaining({ code: "SKEIN_CODEC_UNSENDABLE" }),
		);
	});

	it("may have no bytes", async () => {
		await using none = await runtime.place().allocate(0);
		await none.write(0, new Uint8Array());
		expect([none.byteLength, await none.read(0, 0)]).toEqual([0, new Uint8Array()]);
	});

	it.each([1.5, -1, "64 apples", Number.NaN])("is not there for a size of %s", async (size) => {
		await expect(runtime.place().allocate(size)).rejects.toMatchObject({ code: "SKEIN_CONFIG_INVALID" });
	});
});

it("memory with a name outlives its program, and its node that is killed", async () => {
	const start = async (): Promise<NodeProcess> => {
		process.env.SKEIN_OBJECTS_FOLDER = join(directory, "kept-objects");
		const node = await startNode("kept", `unix://${join(directory, "kept")}`);
		delete process.env.SKEIN_OBJECTS_FOLDER;
		return node;
	};
	const startProgram = ({ address }: NodeProcess): Promise<Runtime> =>
		createRuntime({ pool: { threads: 0 }, discovery: { static: [address] } });
	{
		await using node = await start();
		await using program = await startProgram(node);
		const memory = await program.place().onNode("kept").allocate({ size: "5Mi", persist: "numbers" });
		await memory.write(0, new Uint8Array(5 * 1024 * 1024).fill(7));
		await node.kill();
	}
	await using node = await start();
	await using program = await startProgram(node);
	const memory = await program.run(() => allocate({ size: "5Mi", persist: "numbers" }));
	expect([memory.node, new Set(await memory.read(0, memory.byteLength))]).toEqual(["kept", new Set([7])]);
	await memory.free();
});

it("a tenant gets no more memory than its quota, and waits for its own to be freed", async () => {
	await using runtime = await createRuntime({
		pool: { threads: 0 },
		tenants: { bound: { quota: { memory: "64Mi" } } },
	});
	const allocateFor = (tenant: string): Promise<RemoteMemory> => runtime.place().withTenant(tenant).allocate("40Mi");
	const first = await allocateFor("bound");
	const order: string[] = [];
	const second = allocateFor("bound").then((memory) => {
		order.push("bound");
		return memory;
	});
	await using _ = await allocateFor("other");
	order.push("other");
	await first.free();
	await (await second).free();
	expect(order).toEqual(["other", "bound"]);
});

it("all programs of a tenant together get no more memory of a node than the quota there", async () => {
	const tenants = { bound: { quota: { memory: "64Mi" } } };
	const transport = "memory://quota";
	await using _node = await createRuntime({ transport, node: { name: "far" }, pool: { threads: 0 }, tenants });
	const startProgram = () => createRuntime({ pool: { threads: 0 }, discovery: { static: [transport] } });
	await using one = await startProgram();
	await using other = await startProgram();
	const placeFor = (program: Runtime, tenant: string) => program.place().onNode("far").withTenant(tenant);
	await expect(placeFor(one, "bound").allocate("65Mi")).rejects.toMatchObject({ code: "SKEIN_UNSCHEDULABLE" });
	const allocateFor = (program: Runtime, tenant: string, pendingTimeout: Duration = 0): Promise<RemoteMemory> =>
		placeFor(program, tenant).withPendingTimeout(pendingTimeout).allocate("40Mi");
	const first = await allocateFor(one, "bound");
	const order: string[] = [];
	const second = allocateFor(other, "bound").then((memory) => {
		order.push("bound");
		return memory;
	});
	await using _ = await allocateFor(other, "free");
	order.push("free");
	await expect(allocateFor(one, "bound", "100ms")).rejects.toThrow(
		/node far lacks memory: need 41943040, have 25165824 of 67108864 in the quota of tenant bound/,
	);
	await first.free();
	await (await second).free();
	expect(order).toEqual(["free", "bound"]);
});

it("a program that is killed frees what it held within 2 s, and so does one that ends", async () => {
	process.env.SKEIN_NODE_RESOURCES = "memory=64Mi";
	await using node = await startNode("small", `unix://${join(directory, "small")}`);
	delete process.env.SKEIN_NODE_RESOURCES;
	await using runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
	const allocateLargest = async (): Promise<number> => {
		const start = performance.now();
		await using memory = await runtime.place().onNode("small").allocate("48Mi");
		const waited = performance.now() - start;
		expect([...(await memory.read(0, 1))]).toEqual([0]);
		return waited;
	};
	const holds = ["--import", REGISTER, fixture("holds-memory.ts"), node.address];
	let killed = false;
	const { signal } = await runCommand(process.execPath, holds, {
		onOutput: (_, child) => {
			killed = child.kill("SIGKILL");
		},
	});
	expect([killed, signal]).toEqual([true, "SIGKILL"]);
	expect(await allocateLargest()).toBeLessThan(2000);
	const { stdout, stderr, code } = await runCommand(process.execPath, [...holds, "ends"]);
	expect([stderr, stdout, code]).toEqual(["", "small\n", 0]);
	expect(await allocateLargest()).toBeLessThan(2000);
	await expect(runtime.place().onNode("small").allocate("65Mi")).rejects.toMatchObject({ code: "SKEIN_UNSCHEDULABLE" });
});
