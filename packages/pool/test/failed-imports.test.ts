import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FrameKind, isSkeinError } from "@skein/kernel";
import { afterEach, describe, expect, it } from "vitest";
import { startPool } from "./fixtures/start-pool.js";

const file = join(tmpdir(), `skein-not-yet-${process.pid}`);
/** Makes the module of `price` fail to load this many times. */
const failTimes = (times: number): void => writeFileSync(file, `${times} `);
afterEach(() => rmSync(file, { force: true }));

describe("a module that fails to load once", () => {
	it("fails one call, is reloaded by the next, and ends nothing that runs concurrently", async () => {
		failTimes(1);
		await using pool = startPool(1);
		const neighbour = pool.call("untilAborted");
		const { kind, value } = await pool.call("price", 1).reply;
		expect(kind).toBe(FrameKind.refused);
		expect(isSkeinError(value, "SKEIN_FUNCTION_LOAD")).toBe(true);
		expect((value as Error).message).toMatch(/the price list is not there yet/);
		expect(await pool.call("price", 2).reply).toMatchObject({ value: 6 });
		expect(neighbour.answers).toBe(0);
		pool.pool.abort(neighbour);
		expect(await neighbour.reply).toMatchObject({ kind: FrameKind.cancelled, answers: 1 });
		expect(pool.pool.stats().threadsLost).toBe(0);
	});

	it("fails only the call that loaded it, not those made in the same turn", async () => {
		failTimes(1);
		await using pool = startPool(1);
		await pool.call("add", 1, 1).reply;
		const replies = await Promise.all([1, 2, 3, 4, 5].map((n) => pool.call("price", n).reply));
		expect(replies.map(({ kind }) => kind)).toEqual([FrameKind.refused, ...new Array(4).fill(FrameKind.ok)]);
	});

	it("leaves a key in its thread until no other call with a key is in flight there", async () => {
		failTimes(1);
		await using pool = startPool(1);
		const threadOfKey = async (): Promise<unknown> => (await pool.keyed("brokenIn", -1).reply).value;
		const session = pool.keyed("untilAborted");
		const first = await threadOfKey();
		expect((await pool.keyed("price", 1).reply).kind).toBe(FrameKind.refused);
		expect(await threadOfKey()).toBe(first);
		pool.pool.abort(session);
		await session.reply;
		expect((await pool.keyed("price", 1).reply).kind).toBe(FrameKind.refused);
		expect(await pool.keyed("price", 2).reply).toMatchObject({ value: 6 });
	});
});

describe("a module that never loads", () => {
	it("fails each call with the reason, without a thread for each", async () => {
		failTimes(1_000_000);
		await using pool = startPool(2);
		const calls = Array.from({ length: 200 }, (_, n) => pool.call("price", n));
		for (const { reply } of calls) expect((await reply).value).toMatchObject({ code: "SKEIN_FUNCTION_LOAD" });
		expect(calls.every(({ answers }) => answers === 1)).toBe(true);
		expect(await pool.call("add", 1, 2).reply).toMatchObject({ value: 3 });
		expect(readFileSync(file, "utf8").split(" ")[1]!.length).toBeLessThan(20);
	});
});

describe("a thread whose calls fail at once", () => {
	it("gets few of them while another's work", async () => {
		await using pool = startPool(2);
		const ids = new Set<unknown>();
		while (ids.size < 2) {
			const replies = await Promise.all([1, 2, 3, 4].map(() => pool.call("brokenIn", -1).reply));
			for (const { value } of replies) ids.add(value);
		}
		const [broken] = ids;
		const kinds: number[] = [];
		const caller = async (): Promise<void> => {
			while (kinds.length < 200) kinds.push((await pool.call("brokenIn", broken).reply).kind);
		};
		await Promise.all([caller(), caller(), caller(), caller()]);
		expect(kinds.filter((kind) => kind === FrameKind.threw).length).toBeLessThan(40);
	});
});
