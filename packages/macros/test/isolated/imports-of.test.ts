import { parseSync } from "oxc-parser";
import { expect, it, vi } from "vitest";
import { importsOf } from "../../src/reach/known-functions.js";

vi.mock("oxc-parser", { spy: true });

const specifiers = (code: string): string[] => importsOf("/app/jobs.ts", code).map(({ specifier }) => specifier);

it("parses only the imports at the top of a module whose other code imports nothing", () => {
	const header = '// Jobs.\nimport { a } from "./a.js";\nimport type { B } from "./b.js";\n';
	expect(specifiers(`${header}export const letters = Array.from(import.meta.url);`)).toEqual(["./a.js"]);
	expect(parseSync).toHaveBeenLastCalledWith("/app/jobs.ts", header, expect.anything());
});

it.each([
	'act();\nimport "./late.js";',
	'act();\nimport /* why */ "./late.js";',
	'act();\nimport { b } from"./late.js";',
	'import { b /* why */ } from "./late.js";',
	'import { "a b" as b } from "./late.js";',
	'import { größe } from "./late.js";',
	'import b from "./late.js" with { type: "json" };',
	'import b from "./l\\u0061te.js";',
	'export * from "./late.js";',
	'export { b } from /* why */ "./late.js";',
	'export { b } from // why\n"./late.js";',
	'const load = () => import("./late.js");',
	'const load = () => import /* why */ ("./late.js");',
	'const load = () => require("./late.js");',
	'import b = require("./late.js");',
])("finds the import in %j", (code) => {
	expect(specifiers(`import { a } from "./a.js";\n${code}`)).toEqual(["./a.js", "./late.js"]);
});

it("finds an import whose path contains a quote", () => {
	expect(specifiers(`import "./it's.js"; import './"a".js'; act();`)).toEqual(["./it's.js", './"a".js']);
});

it("finds an import after millions of comments", () => {
	expect(specifiers(`${"//\n".repeat(3_000_000)}import "./a.js";`)).toEqual(["./a.js"]);
});
