// Tests how much memory the sender of a stream uses if the reader is slower. It must not be more than the default
// window.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime, type StreamHandle } from "skein";
import { afterAll, afterEach, expect, it } from "vitest";
import { fixture, REGISTER } from "../../support/start-node.js";
import { blocksOnWord, sayGo } from "../fixtures/stream-memory.js";

/** The default in bytes (SEMANTICS.md). */
const WINDOW = 1024 * 1024;
const BLOCK = 4000;
const inWindow = Math.floor(WINDOW / BLOCK);
const BLOCKS = 4 * inWindow;
/** The number of blocks that the reader takes at a time. */
const STEP = Math.floor(inWindow / 3);
const directory = mkdtempSync(join(tmpdir(), "skein-slow-reader-"));
let sender: ChildProcess;
let reader: Runtime;

afterEach(async () => {
	await reader?.shutdown();
	sender?.kill("SIGKILL");
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

async function start(address: string): Promise<void> {
	sender = fork(fixture("told-sender.ts"), [address], { execArgv: ["--import", REGISTER] });
	const [at] = (await once(sender, "message")) as [string];
	reader = await createRuntime({ node: { name: "reader" }, pool: { threads: 0 }, discovery: { static: [at] } });
}

/**
 * Returns the number of blocks that were made, and the bytes that the sender's loop and its thread use when nothing
 * changes.
 * @param above the producer must first have made more blocks than this. One that waits for credit in flight stands still, too
 */
async function whenStill(above = 0): Promise<readonly [made: number, held: number]> {
	let now = [0, 0] as [number, number];
	const since = async (): Promise<number> => {
		const [before] = now;
		sender.send("?");
		[now] = (await once(sender, "message")) as [[number, number]];
		return now[0] - before;
	};
	const often = { interval: 20, timeout: 20_000 };
	await expect.poll(() => since().then(() => now[0]), often).toBeGreaterThan(above);
	await expect.poll(since, often).toBe(0);
	return now;
}

async function take(stream: StreamHandle<Uint8Array, void>, from: number, to: number): Promise<void> {
	for (let read = from; read < to; read += 1) {
		const { value } = await stream.next();
		expect([value?.length, value?.at(-1)]).toEqual([BLOCK, (read + 1) % 256]);
	}
}

/** Returns the highest number of bytes. */
async function readSlowly(): Promise<number> {
	const stream = reader.spawnStream(blocksOnWord, BLOCK, BLOCKS);
	await take(stream, 0, 1);
	let max = 0;
	let read = 1;
	for (; read + inWindow < BLOCKS; read += STEP) {
		// The producer is as far ahead as it may be whenever the reader takes more.
		const [made, held] = await whenStill(read + inWindow / 2 - 1);
		expect(made - read).toBeLessThanOrEqual(inWindow + 1);
		max = Math.max(max, held);
		await take(stream, read, read + STEP);
	}
	await take(stream, read, BLOCKS);
	expect(await stream.next()).toEqual({ value: undefined, done: true });
	return max;
}

it("it is the default window of a reader slower than the producer, and all arrives (W87)", async () => {
	await start(`unix://${join(directory, "sender")}`);
	await reader.spawnFn(sayGo);
	// The first run also needs memory for compiled code and for the buffers of the link, which do not belong to a
	// stream.
	await readSlowly();
	const [, before] = await whenStill();
	expect((await readSlowly()) - before).toBeLessThanOrEqual(1.1 * WINDOW);
});
