import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createProgramReadsCheck, transformSource } from "@skein/macros";
import { describe, expect, it, vi } from "vitest";

const IMPORT = 'import { distributed, spawnFn } from "skein";';

/** The lines that a node with the entry `app.js` warns of. */
function warnedLines(files: Readonly<Record<string, string>>, module = "app.js"): string[] {
	const folder = realpathSync(mkdtempSync(join(tmpdir(), "skein-surroundings-")));
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	try {
		writeFileSync(join(folder, "package.json"), '{ "name": "my-app", "type": "module" }');
		for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), `${IMPORT}${text}`);
		const check = createProgramReadsCheck([join(folder, "app.js")]);
		check.arguments("far", join(folder, module));
		check.environment("far", [join(folder, module)]);
		return warn.mock.calls.map(([message]) => /\w+\.js:\d+/.exec(String(message))![0]);
	} finally {
		warn.mockRestore();
		rmSync(folder, { recursive: true });
	}
}

const returning = (value: string): string => `\nexport const f = distributed(() => ${value});`;

describe("a node warns of a function that reads", () => {
	it.each([
		["process.argv", returning("process.argv[2]"), 2],
		["the imported argv", `import { argv } from "node:process";${returning("argv.length")}`, 2],
		["argv by destructuring", `const { argv } = process;${returning("argv")}`, 1],
		["util.parseArgs", `import util from "node:util";${returning("util.parseArgs()")}`, 2],
		["argv in a closure", "await spawnFn(\n() => process.argv.at(-1));", 2],
		["a variable that the entry assigns", `process.env.MODE_A = "x";${returning('process.env["MODE_A"]')}`, 2],
		["a variable of a file", `process.loadEnvFile();\nconst { MODE_A } = process.env;${returning("MODE_A")}`, 2],
		["a variable of a required dotenv", `require("dotenv").config();${returning("process.env.MODE_A")}`, 2],
	])("%s", (_, code, line) => {
		expect(warnedLines({ "app.js": code })).toEqual([`app.js:${line}`]);
	});

	it("the command line through modules that import each other", () => {
		const files = {
			"app.js": `import { flags } from "./index.js";${returning("flags")}`,
			"index.js": 'export * from "./flags.js";',
			"flags.js": 'export * from "./index.js";\nconst given = process.argv.slice(2);\nexport { given as flags };',
		};
		expect(warnedLines(files)).toEqual(["flags.js:2"]);
	});
});

describe("a node does not warn of", () => {
	it.each([
		["what only the program reads", `${returning("1")}\nawait spawnFn(f, process.argv[2]);`],
		["a check for the main module", returning("process.argv[1] === import.meta.filename")],
		["parseArgs with a list", `import { parseArgs } from "node:util";${returning('parseArgs({ args: ["-x"] })')}`],
		["a variable that it has", `process.loadEnvFile();${returning("process.env.PATH")}`],
		["a variable that the entry does not set", `process.env.MODE_B = "x";${returning("process.env.MODE_A")}`],
		["a variable of a file that it loads, too", `import "dotenv/config";${returning("process.env.MODE_A")}`],
	])("%s", (_, code) => {
		expect(warnedLines({ "app.js": code })).toEqual([]);
	});

	it("other exports of an imported module, and the command of a module with functions", () => {
		const files = {
			"jobs.js": `import { limit } from "./lib.js";${returning("limit")}\nif (import.meta.main) f(limit, process.argv[2]);`,
			"lib.js": "export const limit = 1;\nexport const main = () => process.argv[2];",
		};
		expect(warnedLines({ "app.js": "", ...files }, "jobs.js")).toEqual([]);
	});
});

describe("a statement of the entry that parses the command line", () => {
	const transform = (code: string, slice: boolean) =>
		transformSource({
			code: `${IMPORT}import { program } from "commander";${code}`,
			file: "/my-app/app.js",
			packageName: "my-app",
			isEntry: true,
			slice,
		})!;

	it.each([
		["await program.parseAsync();", "program.opts()", "program"],
		["let given; program.action((options) => { given = options; });", "given", "given"],
		["let given; function run(options) { given = options; } program.action(run);", "given", "given"],
	])("is reported as left out: %s", (code, value, name) => {
		expect(transform(code + returning(value), false).leftOut.map((one) => one.name)).toEqual([name]);
	});

	it("is skipped by threads in other modules, too, also behind a function", () => {
		const code = `${IMPORT}import { program } from "commander";${returning("1")}
program.action(work); async function main() { await program.parseAsync(); } main();`;
		const guarded = transformSource({ code, file: "/my-app/commands.js", packageName: "my-app" })!;
		expect(guarded.code).toContain('if (!globalThis[Symbol.for("skein.thread")]) main();');
		expect(guarded.leftOut).toEqual([]);
	});

	it("never takes an action into a thread", () => {
		const code = `program.option("-a"); program.option("-b").action(work); const options = program.parse().opts();`;
		const slice = transform(code + returning("options"), true).code;
		expect([slice.includes('"-a"'), slice.includes("action")]).toEqual([true, false]);
	});
});
