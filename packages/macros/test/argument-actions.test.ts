/** Tests what threads do with top-level code that depends on the program's arguments. */
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { runInNewContext } from "node:vm";
import { transformSource } from "@skein/macros";
import { ArgumentCheck } from "@skein/macros/names";
import { describe, expect, it } from "vitest";

const ARGS = ["migrate", "--force"];

function transform(statements: string) {
	const code = `${statements}\nexport {};`;
	const result = transformSource({ code, file: "/lib.mjs", packageName: "my-app", isInThread: true });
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

it("a warning names what threads skip although it changes something that is used", () => {
	const statements = 'export const log = open(); if (process.argv.includes("-v")) log.setLevel("debug");';
	expect(transform(statements).warnings).toEqual(['log.setLevel("debug");']);
});

/** `jobs.js` has a function, and imports `lib.js`. */
function check(files: Readonly<Record<string, string>>) {
	const folder = realpathSync(mkdtempSync(join(tmpdir(), "skein-arguments-")));
	const all = {
		"package.json": '{ "name": "my-app", "type": "module" }',
		"app.js": 'import "./jobs.js";',
		"jobs.js": 'import { distributed } from "skein"; import "./lib.js"; export const f = distributed(() => 1);',
		"flags.js": 'export const flags = parseArgs({}).values; export const name = "shop";',
		"lib.js": "",
		...files,
	};
	try {
		for (const [name, text] of Object.entries(all)) writeFileSync(join(folder, name), text);
		return new ArgumentCheck([join(folder, "app.js")]).inProgram([]);
	} finally {
		rmSync(folder, { recursive: true });
	}
}

function examine(files: Readonly<Record<string, string>>) {
	const { repeated, needsLoader } = check(files);
	return { repeated: repeated.map((place) => basename(place)), needsLoader };
}

const FLAGS = 'import { flags, name } from "./flags.js";\n';
const COMMANDER = 'import { program } from "commander";\n';

describe("threads cannot skip", () => {
	it.each([
		"\nact(process.argv[2]);",
		'function main() { if (process.argv[2] === "migrate") act(1); }\nmain();',
		'async function main() { if (process.argv[2] === "migrate") await act(1); }\nexport const ready = main();',
		"\nif (isWanted(process.argv)) act(1);",
		"\nconst db = process.argv[2] ? await act(1) : null;",
		'import yargs from "yargs";\nconst argv = yargs(process.argv.slice(2)).commandDir("commands").argv;',
		'let asked = false; for (const one of process.argv) asked ||= one === "migrate";\nif (asked) act(1);',
		`${COMMANDER}program.parse(); if (program.opts().migrate) act(1);`,
		`${COMMANDER}function run() { program.action(act).parse(); } run();`,
		`${FLAGS}if (flags.migrate) act(1);`,
		`${FLAGS}flags.files.forEach((file) => unlinkSync(file));`,
		`${FLAGS}flags.files.forEach(remove);`,
		`${FLAGS}migrate(flags).catch(console.error);`,
		`${FLAGS}db.connect().then(() => db.query(flags.sql));`,
		`${FLAGS}const isOther = process.argv[1] !== import.meta.filename; if (isOther) act(flags);`,
		'import * as all from "./flags.js";\nall.flags.migrate && act(1);',
		"let values; try { ({ values } = parseArgs({})); } catch {}\nif (values.migrate) act(1);",
		'let force = 0; for (const one of process.argv) if (one === "-f") force++;\nif (force > 0) act(1);',
	])("%s", (code) => {
		expect(examine({ "lib.js": code }).repeated).toContainEqual(expect.stringMatching(/^lib\.js:2:/));
	});

	it.each([
		["a re-exported value", 'export * from "./flags.js";', 'import { flags } from "./other.js";\nif (flags.x) act();'],
		["a default export", "export default parseArgs({});", 'import all from "./other.js";\nif (all.values.x) act();'],
		["CommonJS", "module.exports = parseArgs({});", 'const all = require("./other.js");\nif (all.values.x) act();'],
		[
			"an imported function that acts",
			`${FLAGS}export async function start() { if (flags.migrate) await act(); }`,
			'import { start } from "./other.js";\nexport const ready = start();',
		],
		[
			"the handlers of another module",
			`${COMMANDER}program.action(act);`,
			'import "./other.js"; import { program } from "commander";\nprogram.parse();',
		],
	])("an action by way of %s", (_, other, lib) => {
		expect(examine({ "other.js": other, "lib.js": lib }).repeated).toEqual([expect.stringMatching(/^lib\.js:2:/)]);
	});
});

describe("threads can have the arguments", () => {
	it.each([
		`${FLAGS}if (name) act(1);`,
		"const at = 1; act(at); for (let at = 2; at < process.argv.length; at++);",
		`${FLAGS}if (isMainThread) { if (flags.migrate) act(1); }`,
		`${FLAGS}const pool = new Pool(flags.url); pool.on("error", report); await pool.connect(); log.info(flags);`,
		`${FLAGS}export const settings = flags.file ? JSON.parse(await readFile(flags.file)) : {};`,
		`${FLAGS}if (!existsSync(flags.out)) fs.mkdirSync(flags.out); await mkdir(flags.logs, { recursive: true });`,
		`${FLAGS}assert(flags.out); assert.ok(flags.n > 0); debug("%o", flags); if (flags.verbose) createDebug.enable("*");`,
		`${FLAGS}const db = open(flags.file); db.pragma("journal_mode = WAL"); process.loadEnvFile(flags.env);`,
		`${FLAGS}const { error } = schema.safeParse(flags); error?.issues.forEach((one) => console.error(one.message));`,
		`${FLAGS}["out"].forEach((key) => { if (!flags[key]) throw new Error(key); });`,
		"export const all = {}; process.argv.slice(2).forEach((one) => { all[one] = true; });",
		`${FLAGS}const isMain = process.argv[1] === import.meta.filename; if (isMain) act(flags);`,
		`${COMMANDER}program.parse(); if (!program.opts().out) program.help();`,
		`${FLAGS}export function migrate() { if (flags.force) act(1); }`,
		`${COMMANDER}program.option("--dry-run"); program.parse(); export const options = program.opts();`,
	])("%s", (code) => {
		expect(examine({ "lib.js": code })).toEqual({ repeated: [], needsLoader: false });
	});

	it("if only the entry, or a module that no function needs, acts on them", () => {
		const app = `import { distributed } from "skein"; import { done } from "./cli.js"; ${FLAGS}
if (flags.migrate) act(done); export const g = distributed(() => flags.force);`;
		const cli = `${FLAGS}if (flags.seed) act(1); export const done = true;`;
		expect(examine({ "app.js": app, "cli.js": cli })).toEqual({ repeated: [], needsLoader: false });
	});

	it("with the loader, if they can skip the action", () => {
		expect(examine({ "lib.js": "if (process.argv[2]) act(1);" })).toEqual({ repeated: [], needsLoader: true });
	});
});

describe("a function that uses the module of a parser", () => {
	const PROGRAM = 'import { Command } from "commander"; export const program = new Command().option("--dry-run");';
	/** `lib.js` has the parser, and the entry parses. */
	function linesFor(lib: string, names: string, body: string): string[] {
		const { unparsed } = check({
			"app.js": 'import { program } from "./lib.js"; import "./jobs.js"; program.action(act).parse();',
			"jobs.js": `import { distributed } from "skein"; import ${names} from "./lib.js";\nexport const f = distributed(${body});`,
			"lib.js": `${PROGRAM}\n${lib}`,
		});
		return unparsed.map((place) => basename(place).replace(/:\d+$/, ""));
	}

	it.each([
		["", "{ program }", "() => program.opts().dryRun", "jobs.js:2"],
		["", "{ program }", "() => program.args[0]", "jobs.js:2"],
		["", "{ program }", "(text) => program.opts().dryRun || new Reader(text).parse()", "jobs.js:2"],
		["", "* as cli", "() => schema.parse(cli.program.optsWithGlobals())", "jobs.js:2"],
		["export default program;", "cli", '() => cli.getOptionValue("dryRun")', "jobs.js:2"],
		["export const options = program.opts();", "{ options }", "() => options.dryRun", "lib.js:2"],
		["export const isDry = () => program.opts().dryRun;", "{ isDry }", "() => isDry()", "lib.js:2"],
		["export function run() { program.parse(); }", "{ program }", "() => program.opts()", "jobs.js:2"],
		["if (isMainThread) program.parse();", "{ program }", "() => program.opts()", "jobs.js:2"],
		["program.action(act); program.parse();", "{ program }", "() => program.opts()", "jobs.js:2"],
		[
			'export const config = {}; program.hook("preAction", () => Object.assign(config, program.opts()));',
			"{ config }",
			"() => config.dryRun",
			"lib.js:2",
		],
	])("is named if no thread parses: %s %s %s", (lib, names, body, line) => {
		expect(linesFor(lib, names, body)).toEqual([line]);
	});

	it.each([
		["", "{ program }", "(options) => [program.name(), options.args]"],
		['export const sub = program.command("a");', "{ program }", "(sub) => [program.name(), sub.args]"],
		["export const all = new Command().parse().opts();", "{ all }", "() => all.dryRun"],
		["export function load() { const p = new Command(); p.parse(); return p.opts(); }", "{ load }", "() => load()"],
		["program.parse();", "{ program }", "() => program.opts()"],
		["function setUp() { program.parse(process.argv); } setUp();", "{ program }", "() => program.opts()"],
		["const load = () => program.parse(); export const all = load().opts();", "{ all }", "() => all.dryRun"],
		["", "{ program }", '(words) => program.parse(words, { from: "user" }).opts()'],
		["export const log = open(); program.action(() => log.info(program.opts()));", "{ log }", "() => log.info(1)"],
		['export const sub = program.command("a").action(() => act(program.opts()));', "{ sub }", "() => sub.name()"],
		["const isDry = () => program.opts().dryRun; const n = 1; export { isDry, n };", "{ n }", "() => n"],
	])("is not named otherwise: %s %s %s", (lib, names, body) => {
		expect(linesFor(lib, names, body)).toEqual([]);
	});

	it("is named only if it reads the parser, also as a closure in the entry", () => {
		const lib = `${PROGRAM}\nexport const isDry = () => program.opts().dryRun; export const one = () => 1;`;
		const app = (name: string): string =>
			`import { spawnFn } from "skein"; import { isDry, one } from "./lib.js"; await spawnFn(() => ${name}());`;
		expect(check({ "app.js": app("one"), "lib.js": lib }).unparsed).toEqual([]);
		expect(check({ "app.js": app("isDry"), "lib.js": lib }).unparsed).toEqual([expect.stringMatching(/lib\.js:2:/)]);
	});
});
