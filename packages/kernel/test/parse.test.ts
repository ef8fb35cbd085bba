import { once } from "node:events";
import { isSkeinError, nearestName, parseBytes, parseDuration, parseQuantity } from "@skein/kernel";
import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";

const part = fc.integer({ min: 0, max: 500 });

describe("durations", () => {
	it.each([
		[0, 0],
		[250, 250],
		["250ms", 250],
		["1.5s", 1500],
		["5m", 300_000],
		["2h", 7_200_000],
		["1d", 86_400_000],
		["1,5s", 1500],
		["10sec", 10_000],
		["5 min", 300_000],
		["7 days", 604_800_000],
		["1m30s", 90_000],
		["1h 30 minutes", 5_400_000],
		["2H", 7_200_000],
	])("%j is %d ms", (text, expected) => {
		expect(parseDuration(text, "x")).toBe(expected);
	});
	it("warns once that a lone M is minutes", () => {
		using warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
		expect(["3m", "0H3M", "3M", "3M"].map((text) => parseDuration(text, "keep"))).toEqual(Array(4).fill(180_000));
		expect(warnings.mock.calls).toEqual([
			[expect.stringContaining('keep: "3M" means minutes'), { type: "SkeinWarning" }],
		]);
	});
	it.each([-1, Number.NaN, Number.POSITIVE_INFINITY, "", "5", "5 weeks", "-3s", "ms", "1s 2s", "1s1m", "1,500ms"])(
		"%j is refused",
		(bad) => {
			expect(() => parseDuration(bad, "pool.idle")).toThrow(/pool\.idle: .* is not a duration/);
		},
	);
	it.each([
		["5", 'add the unit: "5ms", "5s" or "5m"'],
		["1,500ms", "it could be 1.500ms or 1500ms"],
	])("%j gets an error that says how to write it", (text, advice) => {
		expect(() => parseDuration(text, "x")).toThrow(advice);
	});
	it("written in any accepted form are read back", () => {
		const names = { d: 86_400_000, hours: 3_600_000, Min: 60_000, sec: 1_000, ms: 1 };
		const parts = fc.record({ d: part, hours: part, Min: part, sec: part, ms: part }, { requiredKeys: ["sec"] });
		fc.assert(
			fc.property(parts, fc.constantFrom("", " "), (written, space) => {
				const list = Object.entries(names).filter(([name]) => name in written) as [keyof typeof names, number][];
				const text = list.map(([name]) => `${written[name]}${space}${name}`).join(space);
				const sum = list.reduce((all, [name, factor]) => all + written[name]! * factor, 0);
				expect(parseDuration(text, "x")).toBeCloseTo(sum);
			}),
		);
	});
	it("refuses a value of another type with the typed error", () => {
		try {
			parseDuration(null as unknown as string, "x");
			expect.unreachable();
		} catch (error) {
			expect(isSkeinError(error, "SKEIN_CONFIG_INVALID")).toBe(true);
		}
	});
});

describe("quantities", () => {
	it.each([
		[3, 3],
		["2", 2],
		["500m", 0.5],
		["1k", 1000],
		["1Ki", 1024],
		["512Mi", 536_870_912],
		["1.5Gi", 1_610_612_736],
		["8GB", 8e9],
		["8 GiB", 8_589_934_592],
		["8g", 8e9],
		["64K", 64_000],
		["64kib", 65_536],
		["100 bytes", 100],
		["1,5Gi", 1_610_612_736],
		["512mb", 512e6],
	])("%j is %d", (text, expected) => {
		expect(parseQuantity(text, "x")).toBe(expected);
	});
	it.each([-1, Number.NaN, "12Q", "Gi", "", "1 000", "-2Gi", "1,500", "1Gi 2Mi"])("%j is refused", (bad) => {
		expect(() => parseQuantity(bad, "resources.memory")).toThrow(/resources\.memory: /);
	});
});

it("a size in thousandths of a byte is what it says, with a warning", async () => {
	const warned = once(process, "warning");
	expect(parseBytes("512m", "objects.memory")).toBe(0.512);
	expect(await warned).toEqual([expect.objectContaining({ message: expect.stringContaining('write "512Mi"') })]);
});

describe("the nearest name", () => {
	it("finds a typo, and suggests nothing for an unrelated name", () => {
		expect(nearestName("transprot", ["transport", "node", "pool"])).toBe("transport");
		expect(nearestName("zzzzzzzz", ["transport", "node", "pool"])).toBeUndefined();
	});
});
