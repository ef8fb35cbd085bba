// Tests `ipc://` channels whose ring several programs use directly, with blocked threads and event loops.
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { type Channel, channel, vector } from "skein/channels";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture, REGISTER } from "../../support/start-node.js";
import { countInto, discardBlocked, readBlocked, readOnLoop, writeBlocked, writeOnLoop } from "../fixtures/frames.js";

const MESSAGES = 5_000;
const of = vector("f64", 1);

let runtime: Runtime;
const folder = mkdtempSync(join(tmpdir(), "skein-shared-"));
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 4 } });
});
afterAll(async () => {
	await runtime.shutdown();
	rmSync(folder, { recursive: true });
});

let opened = 0;
const newAddress = () => `ipc://${join(folder, `${++opened}.sock`)}`;
const program = (args: readonly string[], flags: readonly string[] = []) =>
	runCommand(process.execPath, [...flags, "--import", REGISTER, fixture("send-numbers.ts"), ...args]);

async function readAll(numbers: Channel<Float64Array>): Promise<number[]> {
	const read: number[] = [];
	for await (const [number] of numbers.values()) read.push(number!);
	return read;
}
const upTo = (count: number) => Array.from({ length: count }, (_, n) => n);

it("a reader and a writer that block their threads never get the same thread", async () => {
	const fresh = await createRuntime({ pool: { threads: 2 } });
	const messages = channel(newAddress(), { of: vector("u32", 16), slots: 8 });
	const tally = { seen: new Int32Array(new SharedArrayBuffer(4 * MESSAGES)), perWriter: MESSAGES };
	const reading = fresh.spawnBlocking(readBlocked, messages, tally);
	await fresh.spawnBlocking(writeBlocked, messages, 0, MESSAGES);
	messages.close();
	await reading;
	expect(messages.carrier).toBe("memory");
	expect(tally.seen.every((times) => times === 1)).toBe(true);
	await fresh.shutdown();
});

it("threads that block and event loops share a ring: none torn, duplicated, lost or out of order", async () => {
	const messages = channel(newAddress(), { of: vector("u32", 16), slots: 8 });
	const tally = { seen: new Int32Array(new SharedArrayBuffer(8 * MESSAGES)), perWriter: MESSAGES };
	const reading = [runtime.spawnBlocking(readBlocked, messages, tally), runtime.spawnFn(readOnLoop, messages, tally)];
	await Promise.all([
		runtime.spawnBlocking(writeBlocked, messages, 0, MESSAGES),
		runtime.spawnFn(writeOnLoop, messages, 1, MESSAGES),
	]);
	messages.close();
	await Promise.all(reading);
	expect(tally.seen.every((times) => times === 1)).toBe(true);
});

it("two programs use the same memory, and get back what a killed one held", async () => {
	const address = newAddress();
	const numbers = channel(address, { of, slots: 2 });
	const reading = readAll(numbers);
	expect(await program([address, "0", "500", "hold"])).toMatchObject({ stdout: "memory\n", stderr: "" });
	expect(await program([address, "500", "1000", "close"])).toMatchObject({ code: 0, stdout: "memory\n", stderr: "" });
	expect(await reading).toEqual(upTo(1000));
	expect(readdirSync("/dev/shm").filter((name) => name.startsWith(`skein-${process.pid}-`))).toEqual([]);
});

it("a reader that blocks its thread notices that the program with the ring has died", async () => {
	const address = newAddress();
	const sending = program([address, "0", "500", "crash"]);
	await expect.poll(() => existsSync(address.slice("ipc://".length))).toBe(true);
	const reading = runtime.spawnBlocking(discardBlocked, channel(address, { of }));
	await expect(reading).rejects.toMatchObject({ code: "SKEIN_CHANNEL_LOST" });
	expect(await sending).toMatchObject({ stdout: "memory\n", signal: "SIGKILL" });
});

it("a second program cannot write to a channel that grows and has one writer", async () => {
	const address = newAddress();
	const numbers = channel(address, { of, slots: { min: 2, max: 8 }, producers: "one" });
	for (const number of upTo(8)) await numbers.send([number]);
	expect(numbers.slots).toBe(8);
	const { code, stderr } = await program([address, "8", "9"]);
	expect(code).not.toBe(0);
	expect(stderr).toContain("SKEIN_CHANNEL_OCCUPIED");
	numbers.close();
	expect(await readAll(numbers)).toEqual(upTo(8));
});

it("a program without koffi goes over the socket, whoever has the ring", async () => {
	const flags = ["--require", fixture("without-koffi.cjs")];
	const address = newAddress();
	const reading = readAll(channel(address, { of }));
	expect(await program([address, "0", "300", "close"], flags)).toMatchObject({ stdout: "socket\n", stderr: "" });
	expect(await reading).toEqual(upTo(300));

	const theirs = newAddress();
	const sending = program([theirs, "0", "300", "close"], flags);
	await expect.poll(() => existsSync(theirs.slice(6)), { timeout: 30_000 }).toBe(true);
	const received = channel(theirs, { of });
	expect(await readAll(received)).toEqual(upTo(300));
	expect(received.carrier).toBe("socket");
	await sending;
});

it("a function passes the channel on", async () => {
	const numbers = channel(newAddress(), { of });
	const counting = runtime.spawnFn(countInto, numbers, 0, 10).then(() => numbers.close());
	expect(await readAll(numbers)).toEqual(upTo(10));
	await counting;
});
