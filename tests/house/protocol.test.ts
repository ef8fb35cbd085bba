import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { defaultCodecLimits } from "@skein/codec";
import { defaultStreamWindow, errorCodes, MAX_ARGUMENT_STREAMS, MAX_SLOTS, REPORT_BYTES } from "@skein/kernel";
import { defaultLinkLimits, MAX_HELLO_BYTES } from "@skein/transport";
import { describe, expect, it } from "vitest";
import { repository } from "./planted-tree.js";

const pages = ["PROTOCOL.md", "LIMITS.md", "NATS.md"]
	.map((name) => readFileSync(join(repository, "docs", name), "utf8"))
	.join("\n");
const stated = [...pages.matchAll(/^- `(W\d+)`/gm)].map(([, id]) => id as string);
const tests = ["packages", "tests"].flatMap((folder) => testSources(join(repository, folder))).join("\n");
/** The numbers in the names of tests, such as `sends nothing twice (W3, W14)`. */
const shown = new Set(
	[...tests.matchAll(/\((W\d+(?:, W\d+)*)\)["`]/g)].flatMap(([, ids]) => (ids as string).split(", ")),
);

/** Returns the text of all tests, and of the suite whose cases are tests. */
function testSources(folder: string): string[] {
	return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
		const path = join(folder, entry.name);
		if (entry.isDirectory()) return /^(node_modules|dist|results)$/.test(entry.name) ? [] : testSources(path);
		return /\.test\.ts$|-cases\.ts$/.test(entry.name) ? [readFileSync(path, "utf8")] : [];
	});
}

const bytes = (count: number): string => (count >= 2 ** 20 ? `${count / 2 ** 20} MiB` : `${count / 2 ** 10} KiB`);
const seconds = (milliseconds: number): string => `${milliseconds / 1000} s`;
const count = (number: number): string => number.toLocaleString("en-US");

const defaults: readonly (readonly [key: string, value: string])[] = [
	["`limits.maxFrame`", bytes(defaultLinkLimits.maxFrame)],
	["(MAX_HELLO_BYTES)", bytes(MAX_HELLO_BYTES)],
	["`limits.handshakeTimeout`", seconds(defaultLinkLimits.handshakeTimeout)],
	["`limits.maxHandshakes`", count(defaultLinkLimits.maxHandshakes)],
	["`limits.handshakesPerSecond`", count(defaultLinkLimits.handshakesPerSecond)],
	["`limits.frameTimeout`", seconds(defaultLinkLimits.frameTimeout)],
	["`limits.pingInterval`", seconds(defaultLinkLimits.pingInterval)],
	["`limits.idleTimeout`", seconds(defaultLinkLimits.idleTimeout)],
	["`limits.busyTimeout`", seconds(defaultLinkLimits.busyTimeout)],
	["`limits.highWaterMark`", bytes(defaultLinkLimits.highWaterMark)],
	["(maxDepth)", count(defaultCodecLimits.maxDepth)],
	["(maxCollection)", count(defaultCodecLimits.maxCollection)],
	["(maxBytes)", bytes(defaultCodecLimits.maxBytes)],
	["(maxBigInt)", bytes(defaultCodecLimits.maxBigInt)],
	["`limits.streamItems`", count(defaultStreamWindow.items)],
	["`limits.streamBytes`", bytes(defaultStreamWindow.bytes)],
	["(MAX_ARGUMENT_STREAMS)", count(MAX_ARGUMENT_STREAMS)],
	["(REPORT_BYTES)", bytes(REPORT_BYTES)],
	["(MAX_SLOTS)", count(MAX_SLOTS)],
];

describe("the pages of the protocol", () => {
	it("give each statement a number of its own", () => {
		expect(stated.length).toBeGreaterThan(100);
		expect(stated.filter((id, at) => stated.indexOf(id) !== at)).toEqual([]);
		const bare = pages.split("\n").filter((line) => line.startsWith("- ") && !line.startsWith("- `W"));
		expect(bare).toEqual([]);
	});

	it("have a test for each statement, and no test names a statement that is gone", () => {
		expect(stated.filter((id) => !shown.has(id))).toEqual([]);
		expect([...shown].filter((id) => !stated.includes(id))).toEqual([]);
	});

	it.each(defaults)("has %s in its limits, as it is in the code: %s", (key, value) => {
		const row = pages.split("\n").find((line) => line.startsWith("|") && line.includes(`| ${key} |`));
		expect(row?.split("|")[2]?.trim()).toBe(value);
	});

	it("has only codes that exist", () => {
		const codes = new Set([...pages.matchAll(/SKEIN_[A-Z_]+/g)].map(([code]) => code));
		expect([...codes].filter((code) => !Object.hasOwn(errorCodes, code))).toEqual([]);
	});
});
