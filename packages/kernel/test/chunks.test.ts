import { expect, it } from "vitest";
import { encodeChunk, NO_BYTES, readChunk } from "../src/frame/chunks.js";
import { SECTION_HEADER_BYTES } from "../src/frame/section.js";

const single = { attempts: 2, budget: 4, omitsItem: true, asksThreads: false, captured: NO_BYTES, items: NO_BYTES };
const contentOf = (section: Uint8Array): Uint8Array => section.subarray(SECTION_HEADER_BYTES);

it.each([
	[single, 0],
	[{ ...single, items: Uint8Array.of(1, 7) }, 1],
	[{ ...single, asksThreads: true, captured: new Uint8Array(16).fill(9) }, 1],
])("a chunk is mandatory only if a plain call would be wrong (W280)", (chunk, flags) => {
	const section = encodeChunk(chunk);
	expect(section[1]).toBe(flags);
	expect(readChunk(contentOf(section))).toEqual(chunk);
});

it.each([3, 8, 23])("a chunk that is cut after %i bytes is refused (W280)", (length) => {
	const content = contentOf(encodeChunk({ ...single, captured: new Uint8Array(16) })).subarray(0, length);
	expect(() => readChunk(content)).toThrow(expect.objectContaining({ code: "SKEIN_LINK_FRAME" }));
});
