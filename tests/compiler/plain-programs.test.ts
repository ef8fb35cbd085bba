// Tests programs without a loader or a build. Node starts them, and Skein finds the names of their functions.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, describe, expect, it, vi } from "vitest";
import { type CommandResult, runCommand } from "../support/run-command.js";

vi.setConfig({ testTimeout: 120_000 });

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const folders: string[] = [];
afterAll(() => {
	for (const folder of folders) rmSync(folder, { recursive: true, force: true });
});

function project(type: string, files: Readonly<Record<string, string>>): string {
	const folder = realpathSync(mkdtempSync(join(tmpdir(), "skein plain ")));
	folders.push(folder);
	for (const [name, text] of Object.entries({ "package.json": JSON.stringify({ name: "plain", type }), ...files })) {
		mkdirSync(dirname(join(folder, name)), { recursive: true });
		writeFileSync(join(folder, name), text);
	}
	mkdirSync(join(folder, "node_modules"), { recursive: true });
	symlinkSync(join(ROOT, "node_modules/skein"), join(folder, "node_modules/skein"));
	return folder;
}

const run = (folder: string, ...args: string[]): Promise<CommandResult> =>
	runCommand(process.execPath, args, { cwd: folder });

const WORK = 'console.log("the program runs");';

const MODULE = {
	"app.js": `import { distributed, spawnFn } from "skein";
		import { thrice } from "./jobs.js";
		export const base = 40;
		export const plus = distributed((n) => n + base);
		${WORK}
		console.log(await spawnFn(plus, 2), await spawnFn(thrice, 14));
	`,
	// This module imports the program again, whose work must not be done twice.
	"jobs.js": `import * as skein from "skein";
		import { base } from "./app.js";
		export const thrice = skein.distributed({ timeout: "20s" },
			(n) => n * 3 + base - base);
	`,
};

const COMMONJS = {
	"app.js": `const { distributed, spawnFn } = require("skein");
		const { thrice } = require("./jobs");
		exports.base = 40;
		const plus = distributed((n) => n + exports.base);
		${WORK}
		if (require.main === module) (async () => console.log(await spawnFn(plus, 2), await spawnFn(thrice, 14)))();
	`,
	"jobs.js": `const skein = require("skein");
		const app = require("./app");
		module.exports = { thrice: skein.distributed((n) => n * 3 + app.base - app.base) };
	`,
};

/** The output of tsc with \`module: commonjs\`. */
const COMPILED = {
	"app.js": `"use strict";
		Object.defineProperty(exports, "__esModule", { value: true });
		exports.Color = exports.plus = void 0;
		require("marks");
		require("./work.js");
		const skein_1 = require("skein");
		const jobs_js_1 = require("./jobs.js");
		var Color;
		(function (Color) { Color[Color["Red"] = 40] = "Red"; })(Color || (exports.Color = Color = {}));
		exports.plus = (0, skein_1.distributed)((n) => n + Color.Red + global.mark);
		${WORK}
		const main = async () => console.log(await (0, skein_1.spawnFn)(exports.plus, 2), await (0, skein_1.spawnFn)(jobs_js_1.thrice, 14));
		main();
	`,
	"node_modules/marks/index.js": "global.mark = 0;",
	"work.js": 'if (!require("node:worker_threads").isMainThread) console.log("again");',
	"jobs.js": `"use strict";
		Object.defineProperty(exports, "__esModule", { value: true });
		exports.thrice = void 0;
		const skein_1 = require("skein");
		exports.thrice = (0, skein_1.distributed)((n) => n * 3);
	`,
};

const TYPESCRIPT = {
	"app.ts": `import { distributed, spawnFn } from "skein";
		interface Sum { readonly n: number }
		export const plus = distributed((sum: Sum): number => sum.n + (40 as number));
		${WORK}
		console.log(await spawnFn(plus, { n: 2 }), 42);
	`,
};

describe("a program that Node starts without a loader", () => {
	const takesTypes = Boolean((process.features as { typescript?: unknown }).typescript);
	const forms: { of: string; type: string; files: Readonly<Record<string, string>> }[] = [
		{ of: "a module", type: "module", files: MODULE },
		{ of: "CommonJS", type: "commonjs", files: COMMONJS },
		{ of: "what a compiler made", type: "commonjs", files: COMPILED },
		...(takesTypes ? [{ of: "TypeScript", type: "module", files: TYPESCRIPT }] : []),
	];
	it.each(forms)("runs once, and its functions in threads: $of", async ({ type, files }) => {
		const { stdout, stderr } = await run(project(type, files), Object.keys(files)[0]!);
		expect(stderr).toBe("");
		expect(stdout).toBe("the program runs\n42 42\n");
	});

	it("runs the same when `skein build` made CommonJS of it, by the rules of the project's own TypeScript 5", async () => {
		const compilerOptions = {
			target: "es2022",
			module: "commonjs",
			moduleResolution: "node",
			baseUrl: "src",
			outDir: "dist",
			incremental: true,
			skipLibCheck: true,
		};
		const folder = project("commonjs", {
			"node_modules/typescript/package.json": '{ "name": "typescript", "version": "5.9.3" }',
			"tsconfig.json": JSON.stringify({ compilerOptions, include: ["src"] }),
			"src/app.ts": `import { distributed, spawnFn } from "skein";
				import { thrice } from "jobs";
				const print = (what) => console.log(what);
				enum Base { Plus = 40 }
				export const plus = distributed((n: number): number => n + Base.Plus);
				declare const console: { log(...what: unknown[]): void };
				${WORK}
				spawnFn(plus, 2).then(async (sum) => console.log(sum, await spawnFn(thrice, 14)));
			`,
			"src/jobs.ts": `import { distributed } from "skein";
				export const thrice = distributed((n: number): number => n * 3);
			`,
		});
		const built = await run(folder, join(ROOT, "node_modules/skein/bin/skein.js"), "build");
		expect(built.stderr).toBe("");
		const { stdout, stderr } = await run(folder, "dist/app.js");
		expect(stderr).toBe("");
		expect(stdout).toBe("the program runs\n42 42\n");
	});

	it("has what CommonJS has, when it is TypeScript in such a package", async () => {
		const folder = project("commonjs", {
			"src/app.ts": `import path = require("node:path");
				import { distributed, spawnFn } from "skein";
				import { one } from "./one.cjs";
				import { sum } from "sums";
				import * as sums from "sums";
				export const where = distributed((): string => path.basename(__dirname).repeat(sum(0, 1)) + typeof sums.sum);
				if (require.main === module) spawnFn(where).then((name) => console.log(name, one, typeof exports, __filename));
			`,
			// No \`import\` of Node finds these names.
			"node_modules/sums/index.js": `module.exports = Object.fromEntries([["sum", (a, b) => a + b]]);`,
			"src/one.cts": `export const one: number = require("node:fs").existsSync(__filename) ? 1 : 0;
				if (require.main === module) console.log("this is not the program");
			`,
		});
		const { stdout, stderr } = await run(folder, "--import", "skein/register", "src/app.ts");
		expect(stderr).toBe("");
		expect(stdout).toBe(`srcfunction 1 object ${join(folder, "src/app.ts")}\n`);
	});

	it("has one job in each file, as its default export, imports some of them later, and knows the classes of errors", async () => {
		const job = (name: string): string =>
			`import { distributed } from "skein"; export default distributed((n) => "${name} " + n);`;
		const folder = project("module", {
			"jobs/images/run.js": job("image"),
			"jobs/bills/run.js": job("bill"),
			"jobs/mails.js": job("mail"),
			"app.js": `import { distributed, spawnFn } from "skein";
				import images from "./jobs/images/run.js";
				class EmptyError extends Error {}
				const fail = distributed(() => { throw new EmptyError("nothing"); });
				console.log(await spawnFn(images, 1));
				const [bills, mails] = [await import("./jobs/bills/run.js"), await import("./jobs/mails.js")];
				console.log(await spawnFn(bills.default, 2), await spawnFn(images, 3), await spawnFn(mails.default, 4));
				await spawnFn(fail).catch((error) => console.log(error instanceof EmptyError, error instanceof TypeError));
			`,
		});
		const { stdout, stderr } = await run(folder, "app.js");
		expect(stderr).toBe("");
		expect(stdout).toBe("image 1\nbill 2 image 3 mail 4\ntrue false\n");
	});

	it("reports both locations of two functions with one id", async () => {
		const file = 'import { distributed } from "skein";\nexport const job = distributed(() => 1);';
		const folder = project("module", {
			"a.js": file,
			"b.js": `\n${file}`,
			"app.js": `import { spawnFn } from "skein"; import { job } from "./a.js"; import "./b.js"; await spawnFn(job);`,
		});
		const { stderr, code } = await run(folder, "app.js");
		expect(code).toBe(1);
		expect(stderr).toContain(`two distributed functions have the id "plain/job":`);
		expect(stderr).toContain(`${join(folder, "a.js")}:2:14`);
		expect(stderr).toContain(`${join(folder, "b.js")}:3:14`);
	});
});
