import { expect, it } from "vitest";
import { findVaryingConstants } from "../src/find/varying-constants.js";
import { parseModule } from "../src/source/parse-module.js";

const parse = (code: string) => parseModule({ code, file: "/app/a.ts" }).program;

it("searches a parsed module once, and an edited one again", () => {
	const program = parse("const before = Date.now();");
	expect(findVaryingConstants(program)).toBe(findVaryingConstants(program));
	expect([...findVaryingConstants(parse("const after = Date.now();")).keys()]).toEqual(["after"]);
});

it("Temporal.Now is a clock, and a fixed date is not", () => {
	const code = 'const today = Temporal.Now.plainDateISO("UTC"), fixed = Temporal.PlainDate.from("2024-05-01");';
	expect([...findVaryingConstants(parse(code))]).toMatchObject([["today", { source: "the clock", isData: true }]]);
});
