import { isSkeinError } from "@skein/kernel";
import { transformSource } from "@skein/macros";
import { createNameFinder, type NamedCall, type UnnamedCall } from "@skein/macros/names";
import { describe, expect, it } from "vitest";
import { createProgram } from "./program-fixture.js";

/** What the engine reports about the calls in a text that it runs: the position of the word, and the function after it. */
const callsIn = (file: string, code: string): UnnamedCall[] =>
	[...code.matchAll(/distributed\)?\(.*?(\(\w*\) => \w+)/g)].map(({ index, 1: text }) => {
		const lines = code.slice(0, index).split("\n");
		const site = { file, line: lines.length, column: lines.at(-1)!.length + 1, told: undefined };
		return { id: undefined, text: text!, site };
	});

const MODULE = `import { distributed } from "skein";
export const one = distributed((n) => n), two = distributed({ timeout: "1s" }, (n) => n);
class Images { static thumb = distributed((n) => n); }
const own = distributed({ id: "other/name" }, (n) => n);
export default distributed((n) => n);
`;
const COMMONJS = `const skein_1 = require("skein");
exports.one = (0, skein_1.distributed)((n) => n);
const two = exports.two = skein_1.distributed((n) => n);
class Images {}
Images.thumb = (0, skein_1.distributed)((n) => n);
module.exports = { four: skein_1.distributed((n) => n) };
return;
`;

describe("the name of a function that no macro has seen", () => {
	it.each([
		["a module", MODULE, ["my-app/one", "my-app/two", "my-app/Images.thumb", "other/name", "my-app/default"]],
		["CommonJS", COMMONJS, ["my-app/one", "my-app/two", "my-app/Images.thumb", "my-app/four"]],
	])("is the one that the macro gives it: %s", async (_, code, ids) => {
		await using program = createProgram({ "app.js": code });
		const file = program.path("app.js");
		const found = createNameFinder()(callsIn(file, code)) as NamedCall[];
		expect(found.map(({ id }) => id)).toEqual(ids);
		expect(new Set(found.map(({ module }) => module))).toEqual(new Set([program.url("app.js")]));
		expect(transformSource({ code, file, packageName: "my-app" })?.functions.map(({ id }) => id)).toEqual(ids);
	});

	const TWO = `import { distributed } from "skein";
export const aa = distributed((a) => a);
export const bb = distributed((b) => b);
`;

	it("is never that of another function, when a tool took lines out of the code", async () => {
		await using program = createProgram({ "app.js": TWO });
		const file = program.path("app.js");
		// `bb` runs in the line where the file has `aa`.
		const [, bb] = callsIn(file, TWO);
		const moved = { ...bb!, site: { ...bb!.site, line: 2 } };
		const [refusal] = createNameFinder()([moved]);
		expect(isSkeinError(refusal, "SKEIN_FUNCTION_UNNAMED")).toBe(true);
		expect((refusal as Error).message).toMatch(/app\.js:2:19[\s\S]*skein\/esbuild[\s\S]*distributed\(\{ id: /);
		// The tool may know the original position. A function with an id does not need it.
		const told = { ...moved, site: { ...moved.site, told: `${program.url("app.js")}:3:19` } };
		expect(createNameFinder()([told])).toMatchObject([{ id: "my-app/bb", line: 3 }]);
		expect(createNameFinder()([{ ...moved, id: "given" }])).toMatchObject([{ id: "given" }]);
	});

	it("is never that of another function that is passed by its name, when a tool has moved the code", async () => {
		await using program = createProgram({ "app.js": TWO.replace("(a) => a", "a").replace("(b) => b", "b") });
		const site = { file: program.path("app.js"), line: 2, column: 19, told: `${program.url("app.js")}:3:19` };
		expect(createNameFinder()([{ id: undefined, text: "(b) => b", site }])).toMatchObject([{ id: "my-app/bb" }]);
	});

	it("is not looked for where code has no file", () => {
		const site = { file: "evalmachine.<anonymous>", line: 1, column: 1, told: undefined };
		const [refusal] = createNameFinder()([{ id: undefined, text: "() => 1", site }]);
		expect(isSkeinError(refusal, "SKEIN_FUNCTION_UNNAMED")).toBe(true);
		const typed = { id: "given", text: "() => 1", site: { ...site, file: "[eval]" } };
		expect(createNameFinder()([typed])).toMatchObject([
			{ message: expect.stringContaining("write the program to a file") },
		]);
	});
});
