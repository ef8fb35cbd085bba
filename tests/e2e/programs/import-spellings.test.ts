/** Tests imports as people write them. Whatever the compiler accepts must run, and must be built. */
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 120_000 });

const OPTIONS = {
	target: "es2022",
	module: "esnext",
	moduleResolution: "bundler",
	rootDir: "src",
	outDir: "dist",
	strict: true,
	skipLibCheck: true,
	types: ["node"],
	experimentalDecorators: true,
	emitDecoratorMetadata: true,
};
const FILES = {
	"package.json": JSON.stringify({
		name: "my-app",
		type: "module",
		imports: { "#lib/*": "./src/lib/*.ts", "#jobs": "./src/jobs.ts" },
	}),
	"tsconfig.json": JSON.stringify({ extends: "./base/tsconfig.json", compilerOptions: OPTIONS, include: ["src"] }),
	"base/tsconfig.json": JSON.stringify({
		compilerOptions: { paths: { "~/*": ["../src/*"], exact: ["../src/lib/math"] } },
	}),
	"src/lib/math.ts":
		"export const sq = (n: number) => n * n;\nexport interface Deps { n: number }\nexport class Log {}\n",
	"src/lib/shapes/index.ts": "export const area = 5;\n",
	"src/data.json": '{ "k": 7, "not a name": 1 }',
	"src/jobs.ts": "/** @distributed */\nexport function twice(n: number): number { return n * 2; }\n",
	"packages/halves/package.json": '{ "name": "@acme/halves", "type": "module", "exports": "./index.ts" }',
	"packages/halves/index.ts": "/** @distributed */\nexport function half(n: number): number { return n / 2; }\n",
	// Plain Node runs what is built of this, as nothing here leads it to TypeScript.
	"src/built.ts": `import { spawnFn } from "skein";
import { sq as exact } from "exact";
import { sq as aliased } from "~/lib/math";
import data, { k } from "./data.json";
import stated from "./data.json" with { type: "json" };
import { type Deps, sq } from "./lib/math";
import { area } from "./lib/shapes";
import { twice } from "./jobs";
export { sq as written } from "~/lib/math";
import * as lib from "./lib/math.js";
export let deps: Deps | undefined;
const { sq: late } = await import("./lib/math");
const { sq: mapped } = await import("~/lib/math");
console.log([sq, exact, mapped, aliased, lib.sq, late].map((one) => one(2)).join(), data.k, k, stated.k, area);
console.log(await spawnFn(twice, 21));
`,
	"src/app.ts": `import { half } from "@acme/halves";
import { spawnFn } from "skein";
import { sq as exact } from "exact";
import { twice } from "#jobs";
import { sq as mapped } from "#lib/math";
import { sq as aliased } from "~/lib/math";
import data, { k } from "./data.json";
import stated from "./data.json" with { type: "json" };
import { Deps, Log, sq } from "./lib/math";
import { area } from "./lib/shapes";
import { sq as written } from "./lib/math.js";
const mark = (_class: Function): void => {};
@mark
class Service {
	constructor(readonly deps: Deps, readonly log: Log) {}
}
const { sq: late } = await import("./lib/math");
console.log([sq, exact, mapped, aliased, written, late].map((one) => one(2)).join(), data.k, k, stated.k, area);
console.log(new Service({ n: 1 }, new Log()).deps.n, await spawnFn(twice, 21), await spawnFn(half, 42));
`,
};

describe("a project with all spellings of imports", () => {
	it("runs, also in threads, and is built", async () => {
		using project = userProject(FILES);
		symlinkSync(join(project.folder, "packages"), join(project.folder, "node_modules/@acme"));
		const run = await project.skein("run", "src/app.ts");
		expect(run.stderr).toBe("");
		expect(run.stdout).toBe("4,4,4,4,4,4 7 7 7 5\n1 42 21\n");
		const built = await project.skein("build");
		expect(built.stderr).toBe("");
		expect(built.stdout).toMatch(/^1 distributed functions; /);
		const alone = await project.node("dist/built.js");
		expect(alone).toMatchObject({ stderr: "", stdout: "4,4,4,4,4,4 7 7 7 5\n42\n" });
	});
});
