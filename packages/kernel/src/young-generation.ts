/** Reads the size of this thread's young generation. `node:v8` is loaded at the first use, because most threads never need it. */
import type { HeapSpaceInfo } from "node:v8";
import { platform } from "./platform.js";

/** Undefined under Bun, which has no such statistics. */
export function findYoungGeneration(): HeapSpaceInfo | undefined {
	if (platform.isBun) return undefined;
	const spaces = process.getBuiltinModule("node:v8").getHeapSpaceStatistics();
	return spaces.find((space) => space.space_name === "new_space");
}
