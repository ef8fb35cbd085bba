import { runInThisContext } from "node:vm";
import { expect, it } from "vitest";
import { toAscii } from "../../tools/ascii-only.mjs";

it("escapes strings, templates, patterns and names, and keeps their values", () => {
	const code = toAscii('["… 😀", `é`, /^[😀é]$/u.test("😀"), { größe: 1 }]');
	expect(code).toMatch(/^[ -~]+$/);
	expect(runInThisContext(code)).toEqual(["… 😀", "é", true, { größe: 1 }]);
});

it("leaves a character alone where an escape would change the value", () => {
	expect(runInThisContext(toAscii('["😀😀😀😀😀😀😀😀", String.raw`é`, "\\é"].slice(1)'))).toEqual(["é", "é"]);
});
