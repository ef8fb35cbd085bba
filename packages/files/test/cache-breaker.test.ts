import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { withBreaker } from "../src/mount/cache-breaker.js";

const BLOCK = Uint8Array.of(1);

/** A cache that has the key "cached". `finish` ends its oldest operation. */
function open() {
	const [clock, log] = [createVirtualClock(), vi.fn()];
	const pending: (() => void)[] = [];
	const put = () => new Promise<void>((resolve) => pending.push(resolve));
	const has = (key: string) => key === "cached";
	const find = async (key: string) => (has(key) ? put().then(() => BLOCK) : undefined);
	const finish = () => {
		pending.shift()!();
		return new Promise(setImmediate);
	};
	const cache = withBreaker({ limit: 1e6, has, find, put }, { clock, log, timeout: 30_000 });
	return { cache, clock, log, pending, finish };
}

it("a slow disk cache is used as long as it makes progress, also after the thread was blocked", async () => {
	const { cache, clock, log, finish } = open();
	const reads = [cache.find("cached"), cache.find("cached")];
	clock.stall(60_000);
	for (const read of reads) {
		clock.advance(2_000);
		await finish();
		expect(await read).toBe(BLOCK);
	}
	expect([log.mock.calls, clock.pending]).toEqual([[], 0]);
});

it("a stalled disk cache is bypassed until 30 s after it has caught up", async () => {
	const { cache, clock, log, pending, finish } = open();
	const read = cache.find("cached");
	clock.advance(2_000);
	await cache.find("missing");
	const write = cache.put("missing", BLOCK);
	clock.advance(1_000);
	expect(log).toHaveBeenCalledOnce();
	expect([await read, await write]).toEqual([undefined, undefined]);
	await finish();
	clock.advance(60_000);
	await Promise.all([cache.find("cached"), cache.put("other", BLOCK)]);
	expect(pending).toHaveLength(1);
	await finish();
	clock.advance(29_999);
	expect(cache.has("cached")).toBe(false);
	clock.advance(1);
	expect(cache.has("cached")).toBe(true);
});
