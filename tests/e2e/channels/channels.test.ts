import { createRuntime, type Runtime } from "skein";
import { channel, vector } from "skein/channels";
import { afterAll, beforeAll, expect, it } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import {
	abandonReceive,
	countBlocked,
	countInto,
	holdSlot,
	readBlocked,
	readOnLoop,
	sumBlocked,
	writeBlocked,
	writeOnLoop,
} from "../fixtures/frames.js";

const MESSAGES = 20_000;

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 4 } });
});
afterAll(() => runtime.shutdown());

it("a thread writes and the program reads, in order", async () => {
	const numbers = channel("memory://up", { of: vector("f64", 1), slots: 8 });
	const counting = runtime.spawnFn(countInto, numbers, 0, MESSAGES).then(() => numbers.close());
	let next = 0;
	for await (const frame of numbers) {
		if (frame.data[0] !== next) throw new Error(`${frame.data[0]} came instead of ${next}`);
		next += 1;
		frame.release();
	}
	expect(next).toBe(MESSAGES);
	await counting;
});

it("the program writes and a blocked thread reads", async () => {
	const numbers = channel("memory://down", { of: vector("f64", 1), slots: 8 });
	const sum = runtime.spawnBlocking(sumBlocked, numbers);
	for (let n = 0; n < MESSAGES; n++) await numbers.send([n]);
	numbers.close();
	expect(await sum).toBe((MESSAGES * (MESSAGES - 1)) / 2);
});

it.each([1, 7, 64])(
	"two writers and two readers over %i slots: none torn, duplicated, lost or out of order",
	async (slots) => {
		const perWriter = Number(process.env.SKEIN_TEST_CHANNEL_MESSAGES ?? MESSAGES);
		const messages = channel(`memory://shared-${slots}`, { of: vector("u32", 16), slots });
		const tally = { seen: new Int32Array(new SharedArrayBuffer(8 * perWriter)), perWriter };
		const reading = [runtime.spawnBlocking(readBlocked, messages, tally), runtime.spawnFn(readOnLoop, messages, tally)];
		const writing = [
			runtime.spawnBlocking(writeBlocked, messages, 0, perWriter),
			runtime.spawnFn(writeOnLoop, messages, 1, perWriter),
		];
		await Promise.all(writing);
		messages.close();
		await Promise.all(reading);
		expect(tally.seen.every((times) => times === 1)).toBe(true);
	},
);

it.each(["drop-newest", "drop-oldest"] as const)(
	"%s: each message is either received or counted as dropped",
	async (whenFull) => {
		const numbers = channel(`memory://${whenFull}`, { of: vector("f64", 1), slots: 8, whenFull });
		const writing = [0, 1].map(() => runtime.spawnFn(countInto, numbers, 0, MESSAGES));
		void Promise.all(writing).then(() => numbers.close());
		let received = 0;
		for await (const frame of numbers) {
			received += 1;
			frame.release();
		}
		expect(received + numbers.dropped).toBe(2 * MESSAGES);
	},
);

it("what a killed thread held is given back", async () => {
	const numbers = channel("memory://killed", { of: vector("f64", 1), slots: 1 });
	const writer = runtime.spawnFn(holdSlot, numbers, "claims");
	await writer.progress.next();
	writer.kill();
	await numbers.send([1]);
	const reader = runtime.spawnFn(holdSlot, numbers, "takes");
	await reader.progress.next();
	reader.kill();
	await numbers.send([2]);
	expect(await numbers.receive()).toEqual(new Float64Array([2]));
	await Promise.allSettled([writer, reader]);
});

it("a channel for one writer refuses the second one until the first has ended, or was killed", async () => {
	const numbers = channel("memory://one-to-one", { of: vector("f64", 1), producers: "one", consumers: "one" });
	const occupied = { code: "SKEIN_CHANNEL_OCCUPIED" };
	const first = runtime.spawnFn(holdSlot, numbers, "claims");
	await first.progress.next();
	await expect(numbers.send([1])).rejects.toMatchObject(occupied);
	first.kill();
	await expect(first).rejects.toThrow();
	// The program learns a moment later that the thread has ended.
	const next = async (): Promise<string> =>
		runtime.spawnBlocking(countBlocked, numbers, 0, 10).then(() => "sent", String);
	await expect.poll(next, { timeout: 30_000 }).toBe("sent");
	await runtime.spawnBlocking(countBlocked, numbers, 10, 20);
	await numbers.send([20]);
	await expect(runtime.spawnFn(countInto, numbers, 0, 1)).rejects.toMatchObject(occupied);
	for (let n = 0; n <= 20; n++) expect(numbers.tryReceive()).toEqual(new Float64Array([n]));
	await expect(runtime.spawnBlocking(sumBlocked, numbers)).rejects.toMatchObject(occupied);
});

it.each(["all", "one"] as const)(
	"a function that ends while it waits is no longer a reader (%s)",
	async (consumers) => {
		const of = vector("f64", 1);
		const numbers = channel(`memory://abandoned-${consumers}`, { of, slots: 2, consumers, whenFull: "fail" });
		const late = channel(`memory://late-${consumers}`, { of });
		await runtime.spawnFn(abandonReceive, numbers, late);
		await numbers.send([0]);
		await late.receive();
		numbers.tryReceive();
		for (let n = 1; n < 5; n++) {
			await numbers.send([n]);
			expect(numbers.tryReceive()).toEqual(Float64Array.of(n));
		}
	},
);

it("a loop that always has messages does its other work, too", async () => {
	const numbers = channel("memory://busy", { of: vector("f64", 1) });
	let turned = false;
	setImmediate(() => {
		turned = true;
	});
	for (let sent = 0; !turned; sent++) {
		if (sent > 10_000_000) throw new Error("the loop did not turn");
		await numbers.send([sent]);
		await numbers.receive();
	}
});

it("the pipeline example measures its three stages", async () => {
	const env = { ...process.env, NODE_OPTIONS: "--trace-warnings" };
	const { stdout, stderr } = await installedSkein(["run", "examples/pipeline/pipeline.ts"], { env });
	expect(stderr).toBe("");
	expect(stdout).toMatch(
		/^10000 frames of 1024 samples, peak 99\.0\nchannels: \d+ frames a millisecond; postMessage: \d+$/m,
	);
});
