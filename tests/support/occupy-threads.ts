/**
 * Shows which nodes take calls. Short calls cannot show it, because a node that is slow to start them loses them all to an
 * idle one.
 */
import { existsSync } from "node:fs";
import type { Runtime } from "skein";
import { expect } from "vitest";
import { blockUntil } from "../e2e/fixtures/functions.js";
import { createGate } from "./create-gate.js";

/** Blocks this many threads at the same time, with calls that may run anywhere. Returns their nodes, sorted. */
export async function occupyThreads(runtime: Runtime, count: number): Promise<(string | undefined)[]> {
	const gate = createGate();
	const begun = Array.from({ length: count }, (_, i) => `${gate.file}-${i}`);
	const handles = begun.map((file) => runtime.spawnFn(blockUntil, file, gate.file));
	try {
		await expect.poll(() => begun.filter(existsSync), { message: "the calls that have begun" }).toHaveLength(count);
	} finally {
		gate.open();
		await Promise.all(handles);
	}
	return handles.map(({ node }) => node).toSorted();
}
