// Tests that the operating system is asked for huge pages. Whether it has some free at the moment is its own matter.
import { existsSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { channel, vector } from "@skein/channels";
import koffi from "koffi";
import { expect, it } from "vitest";

/** What the operating system knows about the part of the memory of this process that contains an address. */
function flagsAt(address: bigint): readonly string[] {
	const parts = readFileSync("/proc/self/smaps", "utf8").split(/^(?=[0-9a-f]+-[0-9a-f]+ )/m);
	const part = parts.find((text) => {
		const [, start, end] = /^([0-9a-f]+)-([0-9a-f]+) /.exec(text) ?? [];
		return start !== undefined && BigInt(`0x${start}`) <= address && address < BigInt(`0x${end}`);
	});
	return /^VmFlags: (.*)$/m.exec(part!)![1]!.trim().split(" ");
}

it.each(["memory", "ipc"])("%s: huge pages are requested only if the program enables them", async (scheme) => {
	for (const hugePages of [true, false]) {
		const address = `${scheme}://${join(tmpdir(), `skein-${process.pid}-${hugePages}`)}`;
		const numbers = channel(address, { of: vector("f64", 100_000), slots: 8, hugePages });
		await numbers.send(new Float64Array(100_000));
		const [frame] = [(await numbers[Symbol.asyncIterator]().next()).value!];
		const isPossible = existsSync("/sys/kernel/mm/transparent_hugepage");
		await expect.poll(() => flagsAt(koffi.address(frame.data)).includes("hg")).toBe(hugePages && isPossible);
		frame.release();
		numbers.close();
	}
});
