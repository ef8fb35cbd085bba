// Node.js runs a preloaded module again in each thread.
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { userProject } from "../../support/user-project.js";

const WRITES = `writeFileSync("same.txt", "head ");
writeFileSync("other.txt", threadId + " ");
closeSync(openSync("opened.txt", "w"));
createWriteStream("streamed.txt").end();`;
const NAMES = "{ closeSync, createWriteStream, openSync, writeFileSync }";

const FILES = {
	"node.config.json": '{ "nodeOptions": { "import": ["./first.mjs"], "title": "app" } }',
	"first.mjs": `import ${NAMES} from "node:fs"; import { threadId } from "node:worker_threads"; ${WRITES}`,
	"first.cjs": `const ${NAMES} = require("node:fs"), { threadId } = require("node:worker_threads"); ${WRITES}`,
	"job.mjs": `import { writeFileSync } from "node:fs";
import { distributed } from "skein";
export const flags = () => process.env.NODE_OPTIONS;
export const job = distributed({ id: "job", module: import.meta.url }, () => (writeFileSync("task.txt", "task"), console.error("the task ran"), flags()));`,
	"app.mjs": `import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { spawnFn } from "skein";
import { flags, job } from "./job.mjs";
while (!existsSync("streamed.txt")) await new Promise(setImmediate);
const files = ["same.txt", "other.txt", "opened.txt", "streamed.txt", "task.txt"];
for (const file of files) appendFileSync(file, "row");
console.log((await spawnFn(job)) === flags(), files.map((file) => readFileSync(file, "utf8")).join());`,
};

it.each([
	[["--title", "app", "--import", "./first.mjs"], ""],
	[[], "--max-old-space-size=500 -r ./first.cjs"],
	[["--config-file=node.config.json"], undefined],
])("a preloaded module does not empty the program's files in a thread: %j %s", async (flags, NODE_OPTIONS) => {
	using project = userProject(FILES);
	const options = { cwd: project.folder, env: { ...process.env, NODE_OPTIONS, SKEIN_POOL_THREADS: "1" } };
	const { stdout, stderr } = await runCommand(process.execPath, [...flags, "app.mjs"], options);
	expect(stdout, stderr).toBe("true head row,0 row,row,row,task\n");
	// The program may exit as soon as it has the result, so a warning after the task could be lost.
	expect(stderr.match(/(?<=first\.[cm]js:)\d(?=.*isMainThread)|the task ran/g)).toEqual([
		"2",
		"3",
		"4",
		"the task ran",
	]);
});

it.each([[[]], [["--import", "./empty.mjs"]]])(
	"threads do not preload what a program has put into NODE_OPTIONS for its child processes: %j",
	async (flags) => {
		using project = userProject({
			"empty.mjs": "",
			"job.mjs": FILES["job.mjs"],
			"app.mjs": `import { spawnFn } from "skein";
import { job } from "./job.mjs";
process.env.NODE_OPTIONS = "--require ./of-child.cjs";
console.log(await spawnFn(job));`,
		});
		const { stdout, stderr } = await project.node(...flags, "app.mjs");
		expect(stdout, stderr).toBe("--require ./of-child.cjs\n");
	},
);

it("threads do not preload what a module has put into NODE_OPTIONS before Skein was loaded", async () => {
	using project = userProject({
		"env.mjs": 'process.env.NODE_OPTIONS = "--require ./of-child.cjs";',
		"job.mjs": FILES["job.mjs"],
		"app.mjs": `import "./env.mjs";
import { spawnFn } from "skein";
import { job } from "./job.mjs";
console.log(await spawnFn(job));`,
	});
	const { stdout, stderr } = await project.node("app.mjs");
	expect(stdout, stderr).toBe("--require ./of-child.cjs\n");
});

it("a task's own worker writes files, and has the program's NODE_OPTIONS, which may come from --env-file", async () => {
	using project = userProject({
		".env": 'NODE_OPTIONS="--require ./first.cjs"',
		"first.cjs": 'if (require("node:worker_threads").workerData) require("node:fs").writeFileSync("out.txt", "");',
		"job.mjs": `import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { distributed } from "skein";
export const job = distributed({ id: "job", module: import.meta.url }, () => once(new Worker("./inner.mjs"), "message"));`,
		"inner.mjs": `import { readFileSync, writeFileSync } from "node:fs";
import { parentPort } from "node:worker_threads";
writeFileSync("out.txt", readFileSync("out.txt", "utf8").toUpperCase());
parentPort.postMessage(process.env.NODE_OPTIONS);`,
		"app.mjs": `import { readFileSync, writeFileSync } from "node:fs";
import { spawnFn } from "skein";
import { job } from "./job.mjs";
writeFileSync("out.txt", "kept");
console.log(...(await spawnFn(job)), readFileSync("out.txt", "utf8"));`,
	});
	const options = { cwd: project.folder, env: { NODE_OPTIONS: undefined, SKEIN_POOL_THREADS: "1" } };
	const { stdout, stderr } = await runCommand(process.execPath, ["--env-file=.env", "app.mjs"], options);
	expect(stdout, stderr).toBe("--require ./first.cjs KEPT\n");
});

it.each(["cpSync", "await promises.cp"])("%s in a preloaded module keeps the program's files", async (copy) => {
	using project = userProject({
		"seed/rows.txt": "head ",
		"first.js": `import { cpSync, promises } from "node:fs";\n${copy}("seed", "out", { recursive: true });`,
		"app.js": `import { appendFileSync } from "node:fs"; import { distributed, spawnFn } from "skein";
export const nothing = distributed(() => {});
appendFileSync("out/rows.txt", "row");
await spawnFn(nothing);`,
	});
	const { stderr } = await project.node("--import", "./first.js", "app.js");
	expect(project.lines("out/rows.txt")).toEqual(["head row"]);
	expect(stderr).toMatch(/first\.js:2:\d+ is skipped, because it would overwrite \S*rows\.txt/);
});

const config = { nodeOptions: { conditions: "staging", addons: true, "experimental-global-navigator": false } };

it.each([config, { configs: [{ nodeVersion: Number.parseInt(process.versions.node, 10), config }] }])(
	"a thread has the flags of Node's configuration file, although the program preloads a module: %j",
	async (file) => {
		using project = userProject({
			"package.json":
				'{ "name": "app", "type": "module", "imports": { "#db": { "staging": "./staging.js", "default": "./live.js" } } }',
			"node.config.json": JSON.stringify(file),
			"first.js": "",
			"staging.js": 'export default "staging";',
			"live.js": 'export default "live";',
			"app.js": `import { distributed, spawnFn } from "skein";
export const look = distributed(async () => [(await import("#db")).default, typeof navigator]);
console.log(...await look(), ...await spawnFn(look));`,
		});
		const args = ["--config-file=node.config.json", "--import", "./first.js", "app.js"];
		const result = await runCommand(process.execPath, args, { cwd: project.folder, env: { NODE_OPTIONS: undefined } });
		expect(result).toMatchObject({ stdout: "staging undefined staging undefined\n", stderr: "" });
	},
);
