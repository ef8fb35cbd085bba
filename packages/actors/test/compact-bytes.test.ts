import { expect, it } from "vitest";
import { compact, expand } from "../src/state/compact-bytes.js";

it.for([0, 1, 256, 512, 513])("%i bytes from the middle of a block come back as they were", (length) => {
	const bytes = Uint8Array.from({ length: 1_000 }, (_, at) => at).subarray(7, 7 + length);
	expect([...expand(compact(bytes))]).toEqual([...bytes]);
});
