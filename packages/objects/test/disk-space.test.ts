// Tests the file for objects that do not fit into memory against a plain list of their bytes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, it } from "vitest";
import { DiskSpace, type StoredBytes } from "../src/disk-space.js";

const folder = mkdtempSync(join(tmpdir(), "skein-disk-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const LIMIT = 100;

it("returns what was stored, wherever there was space for it, and never takes more than the limit", async () => {
	const steps = fc.array(fc.record({ size: fc.integer({ min: 1, max: 60 }), freed: fc.nat(5) }), { maxLength: 30 });
	await fc.assert(
		fc.asyncProperty(steps, async (given) => {
			const room = new DiskSpace(folder, LIMIT);
			const kept: { bytes: Uint8Array; stored: StoredBytes }[] = [];
			for (const [i, { size, freed }] of given.entries()) {
				const bytes = Uint8Array.from({ length: size }, (_, at) => i * 7 + at);
				const taken = kept.reduce((sum, one) => sum + one.bytes.length, 0);
				const stored = await room.store(bytes);
				expect(stored !== undefined).toBe(taken + size <= LIMIT);
				if (stored !== undefined) kept.push({ bytes, stored });
				for (const one of kept) {
					const start = Math.min(freed, one.bytes.length);
					const read = new Uint8Array(one.bytes.length - start);
					await one.stored.read(start, read);
					expect(read).toEqual(one.bytes.subarray(start));
				}
				for (const one of kept.splice(freed, 1)) await one.stored.free();
			}
			await room.close();
		}),
		{ numRuns: 50 },
	);
});
