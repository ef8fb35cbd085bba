/** Tests what threads do with top-level code that depends on the program's arguments. */
import { parseArgs } from "node:util";
import { runInNewContext } from "node:vm";
import { transformSource } from "@skein/macros";
import { describe, expect, it } from "vitest";

const ARGS = ["migrate", "--force"];

function transform(statements: string, file = "/lib.mjs") {
	const code = file.endsWith(".cjs") ? statements : `${statements}\nexport {};`;
	const result = transformSource({ code, file, packageName: "my-app", isInThread: true });
	const warnings = (result?.leftOut ?? []).map(({ span }) => code.slice(span.start, span.end));
	return { code: (result?.code ?? code).replace("export {};", ""), warnings };
}

/** Returns what the statements have passed to `act`, and the value of their variable `seen`. */
async function run(statements: string, isThread: boolean): Promise<unknown[]> {
	const acts: unknown[] = [];
	const context = {
		process: { argv: ["node", "file", ...ARGS] },
		parseArgs: () => parseArgs({ args: ARGS, strict: false }),
		act: (what: unknown) => acts.push(what),
	};
	const mark = `globalThis[Symbol.for("skein.thread")] = ${isThread};`;
	const seen = await runInNewContext(
		`${mark}(async () => { var seen; ${transform(statements).code}; return seen; })()`,
		context,
	);
	return seen === undefined ? acts : [...acts, seen];
}

describe("an action that would not happen without arguments", () => {
	it.each([
		'if (process.argv.includes("--force")) act(1);',
		'process.argv[2] === "migrate" && act(1);',
		'process.argv[2] !== "migrate" ? null : act(1);',
		'const [, , command] = process.argv; if (command === "seed") act(0); else if (command === "migrate") await act(1);',
		"const args = process.argv.slice(2); if (args.length > 0) { const n = await act(1); act.last = n.toFixed(); }",
		'const command = process.argv[2] ?? "serve"; switch (command) { case "migrate": act(1); break; default: act(0); }',
		"for (const name of process.argv.slice(3)) act(1);",
		"const { values: { force } } = parseArgs({}); function go() { act(1); } if (force) go();",
		"try { if (process.argv[2]) if (true) act(1); else act(0); } finally { }",
	])("runs only in the program: %s", async (statements) => {
		expect([await run(statements, false), await run(statements, true)]).toEqual([[1], []]);
		expect(transform(statements).warnings).toEqual([]);
	});
});

describe("threads still run", () => {
	it.each([
		['if (process.argv.includes("--force")) { act(1); seen = true; }', [true]],
		["const flags = new Set(); for (const one of process.argv.slice(2)) flags.add(one); seen = flags.size;", [2]],
		["function force() { seen = true; } if (process.argv[3]) force();", [true]],
		['if (!process.argv.includes("--no-cache")) act(1);', [1]],
		['if (process.argv[2] === "seed") act(0); else act(1);', [1]],
	])("%s", async (statements, expected) => {
		expect(await run(statements, true)).toEqual(expected);
		expect(transform(statements).warnings).toEqual([]);
	});
});

describe("a warning names", () => {
	it.each([
		["act(process.argv[2]);", "act(process.argv[2]);"],
		['function main() { if (process.argv[2] === "migrate") act(1); } main();', "main();"],
		["if (isWanted(process.argv)) act(1);", "act(1);"],
		["const db = process.argv[2] ? await act(1) : null;", "await act(1)"],
		['import yargs from "yargs"; const argv = yargs(process.argv.slice(2)).commandDir("commands").argv;', "commandDir"],
	])("what threads may repeat: %s", (statements, named) => {
		expect(transform(statements).warnings).toEqual([named]);
	});

	it("what threads skip although it changes something that is used", () => {
		const statements = 'export const log = open(); if (process.argv.includes("-v")) log.setLevel("debug");';
		expect(transform(statements).warnings).toEqual(['log.setLevel("debug");']);
	});

	it("each action in CommonJS, which runs unchanged, unless it checks for the main module", () => {
		const statements = "if (process.argv[2]) act(1); if (require.main === module) act(process.argv[2]); exports.a = 1;";
		expect(transform(statements, "/lib.cjs").warnings).toEqual(["act(1);"]);
	});
});
