// Tests channels over sockets, between threads and between programs.

import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "@skein/testkit";
import { createRuntime, type Runtime } from "skein";
import { type Channel, channel, value, vector } from "skein/channels";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture, REGISTER } from "../../support/start-node.js";
import { countInto, listItems, type Order, readOnLoop, writeOnLoop } from "../fixtures/frames.js";

const MESSAGES = 5_000;

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 4 } });
});
afterAll(() => runtime.shutdown());

describe.each(["ipc://test-PID", "tcp://127.0.0.1:0", "ws://127.0.0.1:0"])("over %s", (pattern) => {
	const address = (name: string) => pattern.replace("PID", `${process.pid}-${name}`);

	it("a thread writes and the program reads, in order", async () => {
		const numbers = channel(address("up"), { of: vector("f64", 1), slots: 8 });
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

	it("any value can be sent to a thread", async () => {
		const orders = channel(address("orders"), { of: value<Order>(200) });
		const listing = runtime.spawnFn(listItems, orders);
		for (let id = 0; id < 3; id++) await orders.send({ id, items: [`item ${id}`] });
		orders.close();
		expect(await listing).toEqual(["item 0", "item 1", "item 2"]);
	});

	it("two writers and two readers: none torn, duplicated, lost or out of order", async () => {
		const messages = channel(address("shared"), { of: vector("u32", 16) });
		const tally = { seen: new Int32Array(new SharedArrayBuffer(8 * MESSAGES)), perWriter: MESSAGES };
		const reading = [runtime.spawnFn(readOnLoop, messages, tally), runtime.spawnFn(readOnLoop, messages, tally)];
		await Promise.all([0, 1].map((writer) => runtime.spawnFn(writeOnLoop, messages, writer, MESSAGES)));
		messages.close();
		await Promise.all(reading);
		expect(tally.seen.every((times) => times === 1)).toBe(true);
	});
});

describe("programs that open the same address", () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-channels-"));
	afterAll(() => rmSync(folder, { recursive: true }));
	let opened = 0;
	const newPath = () => join(folder, `${++opened}.sock`);
	const of = vector("f64", 1);
	const sendNumbers = (...args: string[]) =>
		runCommand(process.execPath, ["--import", REGISTER, fixture("send-numbers.ts"), ...args]);

	async function readAll(numbers: Channel<Float64Array>): Promise<number[]> {
		const read: number[] = [];
		for await (const frame of numbers) {
			read.push(frame.data[0]!);
			frame.release();
		}
		return read;
	}
	const upTo = (count: number) => Array.from({ length: count }, (_, n) => n);

	it("what a program sent arrives, though it ends at once", async () => {
		const address = `ipc://${newPath()}`;
		const numbers = channel(address, { of });
		const reading = readAll(numbers);
		const first = await sendNumbers(address, "0", "500");
		const second = await sendNumbers(address, "500", "1000", "close");
		expect([first, second]).toMatchObject([
			{ code: 0, stderr: "" },
			{ code: 0, stderr: "" },
		]);
		expect(await reading).toEqual(upTo(1000));
	});

	it("the same at a port with several channels", async () => {
		const numbers = channel("tcp://127.0.0.1:0/numbers", { of });
		await expect.poll(() => numbers.address).not.toContain(":0/");
		const reading = readAll(numbers);
		expect(await sendNumbers(numbers.address, "0", "500", "close")).toMatchObject({ code: 0, stderr: "" });
		expect(await reading).toEqual(upTo(500));
	});

	it("the program that has the ring stays until its readers have all", async () => {
		const path = newPath();
		const address = `ipc://${path}`;
		const sending = sendNumbers(address, "0", "1000", "close");
		await expect.poll(() => existsSync(path), { timeout: 30_000 }).toBe(true);
		expect(await readAll(channel(address, { of }))).toEqual(upTo(1000));
		expect(await sending).toMatchObject({ code: 0, stderr: "" });
	});

	it.each([
		["ipc", "close"],
		["tcp", "close"],
		["tcp", "end"],
		["ws", "end"],
	])("over %s, a reader gets the last messages of a program that was there first (%s)", async (scheme, end) => {
		const address = scheme === "ipc" ? `ipc://${newPath()}` : `${scheme}://127.0.0.1:${await freePort()}`;
		let reading: Promise<unknown[]> | undefined;
		const args = ["--import", REGISTER, fixture("send-numbers.ts"), address, "0", "3", end];
		const { code, stderr } = await runCommand(process.execPath, args, {
			// It prints when it has sent everything.
			onOutput() {
				const numbers = channel(address, { of });
				reading ??= Promise.all(upTo(3).map(() => numbers.receive()));
			},
		});
		expect([code, stderr]).toEqual([0, ""]);
		expect(await reading).toEqual(upTo(3).map((n) => Float64Array.of(n)));
	});

	it("a program whose messages nobody takes waits for 5 seconds, and then ends", async () => {
		const full = channel("tcp://127.0.0.1:0", { of, slots: 1 });
		await full.send([0]);
		const times = [full.address, "tcp://127.0.0.1:0"].map(async (address) => {
			const began = performance.now();
			expect(await sendNumbers(address, "0", "3")).toMatchObject({ code: 0, stderr: "" });
			return performance.now() - began;
		});
		expect(Math.min(...(await Promise.all(times)))).toBeGreaterThan(5_000);
		full.close();
	});

	it("a program that dies is noticed, and its address is free again", async () => {
		const path = newPath();
		const address = `ipc://${path}`;
		const sending = sendNumbers(address, "0", "17", "crash");
		await expect.poll(() => existsSync(path), { timeout: 30_000 }).toBe(true);
		await expect(readAll(channel(address, { of }))).rejects.toMatchObject({ code: "SKEIN_CHANNEL_LOST" });
		await sending;
		const numbers = channel(address, { of });
		await numbers.send([1]);
		expect(await numbers.receive()).toEqual(new Float64Array([1]));
		numbers.close();
	});

	it("a closed channel ends for late readers, and its address is free at once", async () => {
		const address = `ipc://${newPath()}`;
		const first = channel(address, { of });
		await first.send([1]);
		const late = runtime.spawnFn(countInto, first, 0, 0);
		first.close();
		await late;
		const second = channel(address, { of });
		await second.send([2]);
		expect(await second.receive()).toEqual(new Float64Array([2]));
		second.close();
	});

	it("with a secret, only programs that have it can open the channel", async () => {
		const secret = "the secret of these numbers";
		const numbers = channel("tcp://127.0.0.1:0", { of, secret });
		await numbers.send([0]);
		// A function gets the secret with the channel.
		const counting = runtime.spawnFn(countInto, numbers, 1, 1000).then(() => numbers.close());
		const { code, stderr } = await sendNumbers(numbers.address, "0", "1");
		expect(code).toBe(1);
		expect(stderr).toContain("SKEIN_CHANNEL_LOST");
		const other = channel(numbers.address.replace("127.0.0.1", "localhost"), {
			of,
			secret: "the secret of other numbers",
		});
		await expect(other.send([0])).rejects.toMatchObject({ code: "SKEIN_CHANNEL_LOST" });
		expect(await readAll(numbers)).toEqual(upTo(1000));
		await counting;
	});

	it("a program with another message type is refused when it opens the channel", async () => {
		const address = `ipc://${newPath()}`;
		const numbers = channel(address, { of: vector("f32", 1) });
		await numbers.send([1]);
		const { code, stderr } = await sendNumbers(address, "0", "1");
		expect(code).toBe(1);
		expect(stderr).toContain("SKEIN_CHANNEL_TYPE");
		numbers.close();
	});
});
