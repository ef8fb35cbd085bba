// Runs the examples of the task guides. Those of docs/TEST-A-WORKFLOW.md are in tests/simulation/guide.
import { appendFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, it, vi } from "vitest";
import { userProject } from "../support/user-project.js";

vi.setConfig({ testTimeout: 240_000 });

function examplesOf(page: string): string[] {
	const text = readFileSync(new URL(`../../docs/${page}.md`, import.meta.url), "utf8");
	return [...text.matchAll(/```ts\n(.*?)```/gs)].map(([, code]) => code!);
}

it("processes a directory, reports the file that fails, and then repeats only what has changed", async () => {
	using project = userProject({
		"compress.ts": examplesOf("PROCESS-A-FOLDER")[0]!,
		"logs/may/new.log": "new",
		"logs/done.log": "done",
	});
	mkdirSync(join(project.folder, "logs/bad.log"));
	const { code, stdout, stderr } = await project.skein("run", "compress.ts");
	expect(stderr).toContain("logs/bad.log: Error: EISDIR");
	expect({ code, stdout }).toEqual({ code: 1, stdout: "compressed 2 of 3 files\n" });
	appendFileSync(join(project.folder, "logs/may/new.log"), " line");
	expect((await project.skein("run", "compress.ts")).stdout).toBe("compressed 1 of 2 files\n");
	const may = join(project.folder, "logs/may");
	const archives = readdirSync(may).filter((name) => name.endsWith(".gz"));
	expect(archives.map((name) => String(gunzipSync(readFileSync(join(may, name))))).sort()).toEqual(["new", "new line"]);
});

it("fails the example of a channel if its producer throws", async () => {
	const example = examplesOf("CHANNELS")[0]!.replace("slot.commit();", '$& throw new Error("no camera");');
	using project = userProject({ "main.ts": `const use = () => console.log("frame");\n${example}` });
	expect(await project.skein("run", "main.ts")).toMatchObject({ code: 1, stdout: "frame\n" });
});

it("fails the example of mpsc if a producer throws", async () => {
	using project = userProject({
		"main.ts": `import { readFileSync } from "node:fs";
			import { distributed, spawnFn } from "skein";
			import { mpsc } from "skein/sync";
			const readLines = distributed((path, sender) => sender.send(readFileSync(path, "utf8")));
			const paths = ["found", "missing"];
			${examplesOf("TOKIO").find((code) => code.includes("readLines"))}`,
		found: "line",
	});
	expect(await project.skein("run", "main.ts")).toMatchObject({ code: 1, stdout: "line\n" });
});

it("shows the log of a task that throws", async () => {
	using project = userProject({ "total.ts": examplesOf("DEBUG-A-TASK")[0]! });
	expect(await project.skein("run", "total.ts")).toMatchObject({ code: 0, stdout: "parsing {}\nthrew\n", stderr: "" });
});

it("accepts the optional parameter of the rolling update", async () => {
	const [deployed = "", updated = ""] = examplesOf("ROLLING-UPDATE");
	const compilerOptions = { strict: true, module: "nodenext", outDir: "dist", skipLibCheck: true };
	using project = userProject({ "jobs.ts": deployed, "tsconfig.json": JSON.stringify({ compilerOptions }) });
	expect(await project.skein("check", "--accept")).toMatchObject({ code: 0 });
	writeFileSync(join(project.folder, "jobs.ts"), updated);
	expect(await project.skein("check")).toMatchObject({ code: 0 });
});

it("keeps the cart through a restart, and migrates it", async () => {
	const [cart = "", shop = "", , migrated = ""] = examplesOf("STORE-ACTOR-STATE");
	using project = userProject({ "cart.ts": cart, "shop.ts": shop });
	expect(await project.skein("run", "shop.ts")).toMatchObject({ code: 0, stdout: "[ 'pear' ]\n" });
	const updated = cart.replace(/readonly cart = .*/, migrated).replace("this.cart.value.items", "this.cart.value");
	writeFileSync(join(project.folder, "cart.ts"), updated.replace(": Promise<string[]>", ""));
	const stdout = "{ items: [ 'pear', 'pear' ], coupons: [] }\n";
	expect(await project.skein("run", "shop.ts")).toMatchObject({ code: 0, stdout });
});
