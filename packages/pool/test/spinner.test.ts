import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setImmediate as nextTurn } from "node:timers/promises";
import { platform } from "@skein/kernel";
import { expect, it, onTestFinished, vi } from "vitest";
import { allocateRing, openRing, WORD } from "../src/ring/ring-memory.js";
import { RingReader } from "../src/ring/ring-reader.js";
import { createCoreCheck, SpinPolicy } from "../src/ring/spin-policy.js";
import { followNode, Spinner } from "../src/ring/spinner.js";

/** Returns after how many of 10,000 replies the reader spins. */
function countSpins(policy: SpinPolicy, { gapMs = 0.1, hasFrame = true, from = 0 } = {}): number {
	let spins = 0;
	for (let i = 0; i < 10_000; i += 1) {
		const now = from + i * gapMs;
		if (!policy.mayStart(now)) continue;
		spins += 1;
		if (policy.mayContinue(now)) policy.onEnd(hasFrame, now);
	}
	return spins;
}

it("occasional calls neither spin nor inspect the machine", () => {
	const check = vi.fn(() => true);
	expect(countSpins(new SpinPolicy(check), { gapMs: 2 })).toBe(0);
	expect(check).not.toHaveBeenCalled();
});

it("spinning stops while the machine is busy, and resumes afterwards", () => {
	let isFree = true;
	const policy = new SpinPolicy(() => isFree);
	expect(countSpins(policy)).toBeGreaterThan(9_900);
	isFree = false;
	expect(countSpins(policy, { from: 1_000 })).toBeLessThan(60);
	isFree = true;
	expect(countSpins(policy, { from: 2_000 })).toBeGreaterThan(7_000);
});

it("spinning stops if the replies come too late for it", () => {
	expect(countSpins(new SpinPolicy(() => true), { hasFrame: false })).toBeLessThan(40);
});

it.each([
	["two idle cores", 2, 2, "max", true],
	["a busy machine", 2, 3, "max", false],
	["one core", 1, 1, "max", false],
	["a quota, even of all cores", 2, 2, "200000", false],
	["a sandbox that reports no load", 2, 0, "max", false],
	["another system than Linux", 2, 2, "max", false],
])("whether cores are free: %s", (what, cores, runnable, quota, expected) => {
	using _ = vi.spyOn(platform, "isLinux", "get").mockReturnValue(!what.includes("Linux"));
	const root = `${mkdtempSync(`${tmpdir()}/skein-spin-`)}/`;
	onTestFinished(() => rmSync(root, { recursive: true }));
	for (const path of ["proc/self", "sys/fs/cgroup"]) mkdirSync(root + path, { recursive: true });
	writeFileSync(`${root}proc/self/cgroup`, "0::/\n");
	writeFileSync(`${root}sys/fs/cgroup/cpu.max`, `${quota} 100000\n`);
	writeFileSync(`${root}proc/loadavg`, `0.10 0.20 0.30 ${runnable}/433 17681\n`);
	expect(createCoreCheck(root, cores)()).toBe(expected);
});

it.each(["a frame", "its timeout", "the node"])("a spin lets the event loop turn, and is ended by %s", async (end) => {
	const ring = new RingReader(openRing(allocateRing()));
	const { words } = ring.memory;
	let now = 0;
	const read = vi.fn();
	const spinner = new Spinner(ring, read, followNode(words), { now: () => now });
	ring.seen = words[WORD.tail] = 32;
	words[WORD.spins] = 1;
	expect([spinner.start(), spinner.start()]).toEqual([true, true]);
	await nextTurn();
	expect(read).not.toHaveBeenCalled();
	if (end === "a frame") words[WORD.tail] = 64;
	else if (end === "the node") words[WORD.spins] = 0;
	else now = 1;
	await nextTurn();
	expect(read).toHaveBeenCalledOnce();
	ring.seen = ring.tail();
	expect(spinner.start()).toBe(end === "a frame");
	now += 1;
});
