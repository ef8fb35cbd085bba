/** Tests that threads do not repeat what a program's arguments ask for, however the program is written and built. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { addLibrary } from "../../support/add-library.js";
import { CLI } from "../../support/start-node.js";
import { COMPILER_OPTIONS, userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 120_000 });

const ARGS = ["migrate", "--dry-run"];
const MIGRATE = 'if (process.argv[2] === "migrate") console.log("migrated");\n';
const WITHHELD = /do not get the program's arguments.*: migrate\.js:2:\d+ may act on them/;

const FILES = {
	"app.js": 'import { spawnFn } from "skein";\nimport { tidy } from "./jobs.js";\nconsole.log(await spawnFn(tidy));',
	"jobs.js": `import { distributed } from "skein";
import { flags } from "./flags.js";
import "./migrate.js";
export const tidy = distributed(() => flags["dry-run"]);`,
	"flags.js": `import { parseArgs } from "node:util";
export const { values: flags, positionals } = parseArgs({ strict: false });`,
	"migrate.js": `import { writeSync } from "node:fs"; import { positionals } from "./flags.js";
if (positionals[0] === "migrate") writeSync(1, "migrated\\n");`,
};

it("CommonJS acts once, and its functions have the flags", async () => {
	using project = userProject({
		"app.cjs": 'require("skein").spawnFn(require("./jobs.cjs").tidy).then(console.log);',
		"jobs.cjs": `const { distributed } = require("skein");
require("./migrate.cjs");
const isDry = process.argv.includes("--dry-run");
if (isDry) console.log("dry run");
exports.tidy = distributed(() => isDry && typeof require.cache);`,
		"migrate.cjs": MIGRATE,
	});
	expect(await project.node("app.cjs", ...ARGS)).toMatchObject({ stdout: "migrated\ndry run\nobject\n", stderr: "" });
});

it("an action on flags from another module happens once, and functions have the flags after following the warning", async () => {
	using project = userProject(FILES);
	for (const command of [["app.js"], [CLI, "run", "app.js", "--nodes", "1", "--"]]) {
		expect(await project.node(...command, ...ARGS)).toMatchObject({
			stdout: "migrated\nundefined\n",
			stderr: expect.stringMatching(WITHHELD),
		});
	}
	const guarded = FILES["migrate.js"].replace(
		"if",
		'import { isMainThread } from "node:worker_threads"; if (isMainThread) if',
	);
	writeFileSync(join(project.folder, "migrate.js"), guarded);
	expect(await project.node("app.js", ...ARGS)).toMatchObject({ stdout: "migrated\ntrue\n", stderr: "" });
});

it("a module without functions acts once in a built program, whose functions have the flags", async () => {
	using project = userProject({
		"tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS }),
		"src/app.ts": FILES["app.js"],
		"src/jobs.ts": FILES["jobs.js"],
		"src/flags.ts": FILES["flags.js"],
		"src/migrate.ts": `${MIGRATE}export {};`,
	});
	expect(await project.skein("build")).toMatchObject({ code: 0 });
	expect(await project.node("dist/app.js", ...ARGS)).toMatchObject({ stdout: "migrated\ntrue\n", stderr: "" });
});

const BUILD = `import { build } from "esbuild";
import { skein } from "skein/esbuild";
const options = { bundle: true, minify: true, platform: "node", format: "esm", external: ["commander"] };
await build({ ...options, entryPoints: ["app.js"], outdir: "out", plugins: [skein()] });`;

it.each([
	["skip it", MIGRATE, { stdout: "migrated\ntrue\n", stderr: "" }],
	[
		"get no arguments",
		FILES["migrate.js"],
		{ stdout: "migrated\nundefined\n", stderr: expect.stringMatching(WITHHELD) },
	],
])("a minified bundle acts once, because its threads %s", async (_, migrate, expected) => {
	using project = userProject({
		...FILES,
		"migrate.js": migrate,
		"build.js": BUILD,
	});
	addLibrary(project, "esbuild");
	expect(await project.node("build.js")).toMatchObject({ code: 0, stderr: "" });
	expect(await project.node("out/app.js", ...ARGS)).toMatchObject(expected);
});

describe.each([
	["14, which is CommonJS", "commander14"],
	["15, which is an ES module", "commander"],
])("with commander %s", (_, commander) => {
	it("a function has the options that commander has parsed for subcommands", async () => {
		using project = userProject({
			"app.js": `import { spawnFn } from "skein"; import { migrate, program } from "./cli.js"; import { tidy } from "./jobs.js";
program.option("--limit <n>", "", Number).option("--url <url>", "", (text) => new URL(text));
program.addCommand(migrate.action(async () => console.log(JSON.stringify(await spawnFn(tidy)))));
await program.parseAsync();`,
			"cli.js": `import { Command } from "commander";
export const program = new Command().option("--dry-run"), migrate = new Command("migrate").option("--to <name>", "", "last");`,
			"jobs.js": `import { distributed } from "skein"; import { migrate, program } from "./cli.js";
export const tidy = distributed(() => [migrate.optsWithGlobals(), migrate.getOptionValue("to"), program.opts()]);`,
		});
		addLibrary(project, commander);
		const { stdout, stderr } = await project.node("app.js", ...ARGS, "--limit", "3", "--to", "v2");
		const globals = { dryRun: true, limit: 3 };
		expect([JSON.parse(stdout), stderr]).toEqual([[{ ...globals, to: "v2" }, "v2", globals], ""]);
		const withInstance = await project.node("app.js", ...ARGS, "--url", "file:///a");
		expect(withInstance.stderr).toMatch(/: jobs\.js:2:\d+ reads parsed command-line options/);
	});

	it("in a bundle and on a node, a function that reads these options is named, and gets them after following the warning", async () => {
		const jobs = `import { distributed } from "skein"; import { program } from "./cli.js";
export const tidy = distributed((options) => program.opts().dryRun);`;
		using project = userProject({
			"app.js": `import { spawnFn } from "skein"; import { program } from "./cli.js"; import { tidy } from "./jobs.js";
program.command("migrate").action(async () => console.log(await spawnFn(tidy, program.opts())));
await program.parseAsync();`,
			"cli.js": 'import { Command } from "commander"; export const program = new Command().option("--dry-run");',
			"jobs.js": jobs,
			"build.js": BUILD,
		});
		for (const name of [commander, "esbuild"]) addLibrary(project, name);
		expect(await project.node("build.js")).toMatchObject({ code: 0 });
		for (const command of [["out/app.js"], [CLI, "run", "app.js", "--nodes", "1", "--"]]) {
			const { stderr } = await project.node(...command, ...ARGS);
			expect(stderr).toMatch(/: jobs\.js:2:46 reads parsed command-line options.*spawnFn\(fn, options\)/);
		}
		writeFileSync(join(project.folder, "jobs.js"), jobs.replace("program.opts()", "options"));
		expect(await project.node("app.js", ...ARGS)).toMatchObject({ stdout: "true\n", stderr: "" });
	});

	it("a read of commander's options that the syntax does not show is named when it happens", async () => {
		using project = userProject({
			"app.js": `import { program } from "commander"; import { distributed, spawnFn } from "skein";
export const tidy = distributed(async (read) => (await import("commander")).program[read]().dryRun);
program.option("--dry-run").command("migrate").action(() => spawnFn(tidy, "opts"));
await program.parseAsync();`,
		});
		addLibrary(project, commander);
		const { stderr } = await project.node("app.js", ...ARGS);
		expect(stderr).toMatch(/opts\(\) of commander at .*app\.js:2:\d+ has no flags.*spawnFn\(fn, options\)/);
	});

	it("a function in CommonJS has the options of a subclass of Command", async () => {
		using project = userProject({
			"app.cjs": `const { spawnFn } = require("skein"); const { program } = require("./cli.cjs"); const { tidy } = require("./jobs.cjs");
program.command("migrate").action(async () => console.log(await spawnFn(tidy)));
program.parseAsync();`,
			"cli.cjs": `const { Command } = require("commander");
class Tool extends Command {}
exports.program = new Tool().option("--dry-run");`,
			"jobs.cjs": `const { distributed } = require("skein"); const { program } = require("./cli.cjs");
exports.tidy = distributed(() => program.opts().dryRun);`,
		});
		addLibrary(project, commander);
		expect(await project.node("app.cjs", ...ARGS)).toMatchObject({ stdout: "true\n", stderr: "" });
	});
});

it("an emitter that is not a command keeps its own rawArgs in a thread", async () => {
	using project = userProject({
		"app.js": `import { EventEmitter } from "node:events"; import { distributed, spawnFn } from "skein";
class Job extends EventEmitter { constructor() { super(); this.rawArgs = []; } opts() { return "own"; } }
export const read = distributed(() => [Object.getOwnPropertyDescriptor(new Job(), "rawArgs"), new Job().opts()]);
console.log(JSON.stringify(await spawnFn(read)));`,
	});
	const { stdout, stderr } = await project.node("app.js", ...ARGS);
	const property = { value: [], writable: true, enumerable: true, configurable: true };
	expect([JSON.parse(stdout), stderr]).toEqual([[property, "own"], ""]);
});

it("an installed package that acts on the arguments does so once if the entry removes them before its first call", async () => {
	using project = userProject({
		"node_modules/db/index.js": 'if (process.argv.includes("migrate")) console.log("migrated");',
		"jobs.js":
			'import "db"; import { distributed } from "skein"; export const count = distributed((args) => args.length);',
		"app.js": `import { spawnFn } from "skein"; import { count } from "./jobs.js";
const args = process.argv.splice(2);
console.log(await spawnFn(count, args));`,
	});
	expect(await project.node("app.js", "migrate")).toMatchObject({ stdout: "migrated\n1\n", stderr: "" });
});

it("an installed package that acts on the arguments when it is imported gets a warning, and the advice works", async () => {
	const changes = {
		truncates: 'fs.truncateSync("loaded.txt", 1)',
		copies: 'fs.cp("app.js", "copy.js", () => {})',
		removes: 'fs.promises.rmdir("absent").catch(() => {})',
		links: 'fs.symlink("app.js", "link.js", () => {})',
		streams: 'fs.createWriteStream("stream.txt").end()',
	};
	const names = Object.keys(changes);
	const packages = Object.entries(changes).map(([name, change]) => [
		`node_modules/${name}/index.js`,
		`const fs = require("fs"); if (process.argv[2] === "migrate") ${change};`,
	]);
	const app = (before: string): string => `import { distributed, spawnFn } from "skein";
import { a } from "migrates"; import { b } from "starts"; import { c } from "parses"; import { d } from "logs";
${names.map((name) => `import * as ${name} from "${name}";`).join(" ")}
export const job = distributed(() => [a, b, c, d, ${names.map((name) => `typeof ${name}`)}]);
${before}
await spawnFn(job);`;
	using project = userProject({
		...Object.fromEntries(packages),
		"app.js": app(""),
		"advised.js": app("process.argv.splice(2);"),
		"node_modules/migrates/index.js": `if (process.argv[2] === "migrate") require("fs").appendFileSync("log.txt", "x"); exports.a = 1;`,
		"node_modules/starts/package.json": '{ "type": "module", "main": "index.js" }',
		"node_modules/starts/index.js": `import { execSync } from "node:child_process"; import { argv } from "node:process";
if (argv[2] === "migrate") execSync("true"); export const b = 1;`,
		"node_modules/parses/index.js": 'exports.c = process.argv.includes("--dry-run");',
		"node_modules/logs/index.js": 'require("fs").appendFileSync("loaded.txt", "x"); exports.d = 1;',
	});
	const { stderr } = await project.node("app.js", ...ARGS);
	const warned = stderr.match(/\w+(?=\/index\.js .* each time a worker thread imports it)/g);
	expect(warned).toEqual(["migrates", "starts", ...names]);
	expect(await project.node("advised.js", ...ARGS)).toMatchObject({ code: 0, stderr: "" });
});
