import { transformSource } from "@skein/macros";
import { describe, expect, it } from "vitest";

const transformed = (code: string): string =>
	transformSource({ code: `import { distributed } from "skein";\n${code}`, file: "/p/a.ts", packageName: "p" })?.code ??
	"";

/** How many checkpoints stand in the code, without the import. */
const count = (code: string): number => transformed(code).split("__skein_checkpoint();").length - 1;

describe("checkpoints: true", () => {
	it.each([
		["a block", "for (;;) { work(); }", "for (;;) { __skein_checkpoint(); work(); }"],
		["a single statement", "while (more()) work();", "while (more()) { __skein_checkpoint(); work(); }"],
		["an empty statement", "do; while (more());", "do{ __skein_checkpoint(); ; } while (more());"],
		[
			"a loop in a loop",
			"for (const a of b) for (const c in a) work(c);",
			"for (const a of b) { __skein_checkpoint(); for (const c in a) { __skein_checkpoint(); work(c); } }",
		],
		[
			"a loop with a label",
			"outer: for (;;) { for (;;) continue outer; }",
			"outer: for (;;) { __skein_checkpoint(); for (;;) { __skein_checkpoint(); continue outer; } }",
		],
	])("reaches %s", (_, loop, expected) => {
		const code = transformed(`export const f = distributed({ checkpoints: true }, () => { ${loop} });`);
		expect(code).toContain(`() => { ${expected} }`);
		expect(code).toMatch(/import \{[^}]*checkpoint as __skein_checkpoint[^}]*\}/);
	});

	it("concerns only the function that has the option", () => {
		const loop = "() => { for (;;) work(); }";
		expect(count(`export const f = distributed(${loop}); export const g = ${loop};`)).toBe(0);
		expect(count(`export const f = distributed({ checkpoints: false }, ${loop});`)).toBe(0);
		expect(count(`export const f = distributed({ checkpoints: true }, ${loop}); export const g = ${loop};`)).toBe(1);
	});

	it("reaches a static method", () => {
		expect(count("export class A { @distributed({ checkpoints: true }) static f() { for (;;) work(); } }")).toBe(1);
	});

	it("refuses a function that is written elsewhere", () => {
		expect(() => transformed("export const f = distributed({ checkpoints: true }, loop);")).toThrow(
			/needs the function to be written inline/,
		);
	});
});
