// Runs whole programs with datasets: the examples of docs/DATASETS.md, a job that is killed, and a built one.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { fixture, startNode } from "../../support/start-node.js";
import { COMPILER_OPTIONS, userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 240_000 });

const page = readFileSync(new URL("../../../docs/DATASETS.md", import.meta.url), "utf8");
const examples = [...page.matchAll(/```ts\n\/\/ (\w+)\.ts\n(.*?)```/gs)].map(([, name, code]) => ({
	name,
	code: code!,
}));
const printedBy = (code: string): string => [...code.matchAll(/; \/\/ (.*\n)/g)].map(([, line]) => line).join("");
const ORDERS = {
	"orders/1.csv": "city,cents\nOslo,1000\nLima,700\n",
	"orders/2.csv": "city,cents\nOslo,500\nOslo,-1\n",
};

it.each(examples)("runs the example $name of the guide", async ({ code }) => {
	using project = userProject({ ...ORDERS, "app.ts": code });
	expect(await project.skein("run", "app.ts")).toMatchObject({ code: 0, stderr: "", stdout: printedBy(code) });
});

it("compiles the examples of the guide, and runs the output", async () => {
	const sources = Object.fromEntries(examples.map(({ name, code }) => [`src/${name}.ts`, code]));
	using project = userProject({
		...ORDERS,
		...sources,
		"tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS }),
	});
	expect(await project.skein("build")).toMatchObject({ code: 0, stderr: "" });
	expect(await project.node("dist/shares.js")).toMatchObject({ code: 0, stderr: "", stdout: "[ 0.25, 0.75 ]\n" });
});

it("tells equal closures of two modules apart", async () => {
	const region = (name: string) => `import { fromItems } from "skein/data";
		const parse = (n: number) => "${name}" + n;
		export const load = () => fromItems([1]).map((n) => parse(n)).toArray();`;
	using project = userProject({
		"eu.ts": region("eu"),
		"us.ts": region("us"),
		"app.ts": `import * as eu from "./eu.js"; import * as us from "./us.js";
			console.log(...(await eu.load()), ...(await us.load()));`,
	});
	expect(await project.skein("run", "app.ts")).toMatchObject({ code: 0, stderr: "", stdout: "eu1 us1\n" });
});

it("gives each task its own copy of a large captured typed array or table", async () => {
	using project = userProject({
		"app.ts": `import { fromItems } from "skein/data";
			const count = (scratch: Float32Array | number[]) => fromItems([1, 2, 3]).map(() => ++scratch[0]).toArray();
			console.log(await count(new Float32Array(400_000)), await count(Array(400_000).fill(0)));`,
	});
	const run = await project.node("--require", fixture("without-koffi.cjs"), "--import", "skein/register", "app.ts");
	expect(run).toMatchObject({ stdout: "[ 1, 1, 1 ] [ 1, 1, 1 ]\n" });
});

it("uses a node in another directory whose file was rewritten, and notices if it has an older helper or another program", async () => {
	const step = (result: string) => `import { fromItems } from "skein/data";
		const enrich = () => "${result}";
		export const rows = () => fromItems([1, 2]).map(() => enrich());`;
	const entry = 'import "./same.js"; import "./edited.js";';
	using old = userProject({ "same.ts": step("same"), "edited.ts": step("old"), "entry.ts": entry });
	await using node = await startNode("far", `unix://${old.folder}/far`, "--entry", join(old.folder, "entry.ts"));
	writeFileSync(join(old.folder, "same.ts"), step("same"));
	using project = userProject({
		"same.ts": step("same"),
		"edited.ts": step("new"),
		"other.ts": step("other"),
		"skein.config.json": JSON.stringify({ discovery: { static: [node.address] } }),
		"app.ts": `import { place } from "skein";
			import * as same from "./same.js"; import * as edited from "./edited.js"; import * as other from "./other.js";
			const far = { place: place().onNode("far") };
			await same.rows().writeLines("same/", { ...far, resume: true });
			console.log(await edited.rows().count({ ...far, checkCode: false }));
			await edited.rows().count(far).catch(({ code }) => console.log(code));
			await other.rows().count(far).catch(({ code }) => console.log(code));`,
	});
	const run = await project.node("--import", "skein/register", "app.ts");
	expect(run, run.stderr).toMatchObject({ code: 0, stdout: "2\nSKEIN_FUNCTION_UNKNOWN\nSKEIN_FUNCTION_UNKNOWN\n" });
	expect(run.stderr.match(/far, which has different code for my-app\/\w+/g)).toEqual([
		expect.stringContaining("edited"),
	]);
});

it("runs in threads that are replaced after each task, but not once the code was edited", async () => {
	using project = userProject({
		"skein.config.json": JSON.stringify({ pool: { threads: 1, recycle: { tasks: 1 } } }),
		"rate.ts": "export const rate = 2;",
		"app.ts": `import { writeFileSync } from "node:fs"; import { fromItems } from "skein/data";
			import { rate } from "./rate.js";
			const run = () => fromItems([1]).map((n) => n * rate).toArray();
			console.log(await run());
			writeFileSync("rate.ts", "export const rate = 3;");
			// The next thread may have loaded the old code before the edit.
			while ((await run())[0] === 2);`,
	});
	const run = await project.node("--import", "skein/register", "app.ts");
	expect(run).toMatchObject({ stdout: "[ 2 ]\n", stderr: expect.stringContaining("was edited, so it could mix") });
});

it("resumes a killed job after a new comment, but not after a change in a module that it uses, or in the lock file", async () => {
	const double = "export const double = (n: number) => n * 2;";
	using project = userProject({
		"double.ts": double,
		"package-lock.json": "{}",
		"app.ts": `
			import { appendFileSync, existsSync, writeFileSync } from "node:fs";
			import { fromItems, readLines } from "skein/data";
			import { double } from "./double.js";
			await fromItems([1, 2, 3, 4, 5, 6]).map(async (n) => {
				if (existsSync("killed")) appendFileSync("again", n + "\\n");
				else if (n === 6) {
					while (!existsSync("out/part-000000.txt")) await new Promise(setImmediate);
					writeFileSync("killed", "");
					process.kill(process.pid, "SIGKILL");
				}
				return double(n);
			}).writeLines("out/", { resume: true });
			console.log((await readLines("out/").toArray()).join());`,
	});
	const run = () => project.node("--import", "skein/register", "app.ts");
	expect((await run()).stdout).toBe("");
	writeFileSync(join(project.folder, "double.ts"), `// Twice.\n${double}`);
	expect(await run()).toMatchObject({ code: 0, stdout: "2,4,6,8,10,12\n" });
	expect(project.lines("again")).not.toContain("1");
	writeFileSync(join(project.folder, "package-lock.json"), '{ "packages": {} }');
	expect((await run()).stderr).toContain("or the installed packages have");
	writeFileSync(join(project.folder, "package-lock.json"), "{}");
	writeFileSync(join(project.folder, "double.ts"), double.replace("2", "3"));
	expect((await run()).stderr).toContain("the code, its captured variables or the options have changed");
});

it("gives steps the program's random constant, and resumes only with the same arguments", async () => {
	using project = userProject({
		"app.ts": `
			import { randomBytes } from "node:crypto";
			import { fromItems } from "skein/data";
			import { distributed } from "skein";
			const limited = distributed({ timeout: "1s" }, (n: number) => n);
			fromItems([1]).map(limited);
			const salt = randomBytes(8);
			const [seen] = await fromItems([1]).map(() => salt.toString("hex")).toArray();
			console.log(seen === salt.toString("hex"));
			let id = 0;
			await fromItems([1]).map(() => process.argv[2] + id++).writeLines("out/", { resume: true });`,
	});
	const run = (rate: string) => project.node("--import", "skein/register", "app.ts", rate);
	const first = await run("1");
	expect(first).toMatchObject({ code: 0, stdout: "true\n" });
	expect(first.stderr).toContain("limited does not apply in a dataset");
	expect(first.stderr.match(/only a copy of "id"|an earlier run/g)).toEqual(['only a copy of "id"']);
	expect(await run("2")).toMatchObject({ code: 1, stderr: expect.stringContaining("arguments have changed") });
	expect(await run("1")).toMatchObject({ code: 0, stderr: expect.stringContaining("an earlier run has written all") });
});
