/** Tests that files and the states of actors are written under Node's `--permission`, which disables `fsync`, `fchmod` and `fchown`. */
import { chmodSync, existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 60_000 });

const STRACE = "/usr/bin/strace";
const ONE_WARNING = /^\(node:\d+\) SkeinWarning: Node's --permission disables fsync.*\n\(Use .*\n$/;

/** The flags that allow writing only the directory `data`. */
const restrict = ({ folder }: UserProject): string[] => [
	"--permission",
	"--disable-warning=SecurityWarning",
	...[folder, join(import.meta.dirname, "../../..")].map((path) => `--allow-fs-read=${path}`),
	`--allow-fs-write=${join(folder, "data")}`,
];

const FILES = {
	"app.js": `import { writeFile } from "skein/files";
await writeFile("file:data/old", "replaced");
await writeFile("file:data/inner/new", "created");`,
	"data/old": "old",
};

const ACTOR = {
	"app.js": `import { actor, actorOf, actorState } from "skein";
export class Counter {
	count = actorState(0);
	async add() {
		await this.count.update((count) => count + 1);
		return this.count.value;
	}
	clear() {
		return this.count.clear();
	}
}
actor(Counter, { id: "my-app/Counter", module: import.meta.url });
await actorOf(Counter, "cleared").add();
await actorOf(Counter, "cleared").clear();
console.log(await actorOf(Counter, "cleared").add(), await actorOf(Counter, "saved").add());`,
	"skein.config.json": '{ "actors": { "store": "file:./data/state" } }',
	"data/other": "",
};
const FOR_THREADS = ["--allow-worker", "--allow-addons"];

it("files are created and replaced, with their mode and one warning", async () => {
	using project = userProject(FILES);
	const data = join(project.folder, "data");
	chmodSync(join(data, "old"), 0o664);
	const result = await project.node(...restrict(project), "app.js");
	expect(result).toMatchObject({ code: 0, stderr: expect.stringMatching(ONE_WARNING) });
	expect([...project.lines("data/old"), ...project.lines("data/inner/new")]).toEqual(["replaced", "created"]);
	expect([statSync(join(data, "old")).mode & 0o777, readdirSync(data)]).toEqual([0o664, ["inner", "old"]]);
});

it("with a umask of 002, a program replaces the files that it has created", async () => {
	using project = userProject({
		...FILES,
		"app.js": `import { writeFile } from "skein/files";
process.umask(0o002);
for (const text of ["created", "replaced"]) await writeFile("file:data/inner/new", text);`,
	});
	expect(await project.node(...restrict(project), "app.js")).toMatchObject({ code: 0 });
	const { mode } = statSync(join(project.folder, "data/inner/new"));
	expect([project.lines("data/inner/new"), mode & 0o777]).toEqual([["replaced"], 0o664]);
});

it.each([
	["that others may not read", 0o775, 0o660],
	["in a directory where its mode can be set later", 0o755, 0o664],
])("the draft of a file %s is private until it has its group and ACL", async (_, directory, mode) => {
	const app = `import fs from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { writeFile } from "skein/files";
const { open } = fs;
fs.open = (path, flags, mode) => (flags === "wx" && console.log(mode.toString(8)), open(path, flags, mode));
syncBuiltinESMExports();
await writeFile("file:data/old", "replaced");`;
	using project = userProject({ ...FILES, "app.js": app });
	chmodSync(join(project.folder, "data/old"), mode);
	chmodSync(join(project.folder, "data"), directory);
	expect((await project.node(...restrict(project), "app.js")).stdout).toBe("600\n");
});

it("no mode is set by path where another user could swap the draft for a link, unless the directory is sticky", async () => {
	using project = userProject({ ...FILES, "app.js": `process.umask(0o022);\n${FILES["app.js"]}` });
	const data = join(project.folder, "data");
	chmodSync(join(data, "old"), 0o666);
	chmodSync(data, 0o777);
	const refused = await project.node(...restrict(project), "app.js");
	expect(refused).toMatchObject({ code: 1, stderr: expect.stringMatching(/EACCES: .*other users may replace files/) });
	expect([readdirSync(data), project.lines("data/old")]).toEqual([["old"], ["old"]]);
	chmodSync(data, 0o1777);
	expect(await project.node(...restrict(project), "app.js")).toMatchObject({ code: 0 });
});

it("actors save, clear and load their states in files, with one warning", async () => {
	using project = userProject(ACTOR);
	for (const stdout of ["1 1\n", "1 2\n"]) {
		const result = await project.node(...restrict(project), ...FOR_THREADS, "app.js");
		expect(result).toMatchObject({ code: 0, stdout, stderr: expect.stringMatching(ONE_WARNING) });
	}
});

it.for([
	["a file", FILES, /skein-draft-.*O_WRONLY\|O_(?!CREAT).*/g],
	["a state", ACTOR, /claim-.*O_WRONLY.*/g],
] as const)("%s is opened with O_SYNC only under the permission model", async ([, files, opening], context) => {
	if (!existsSync(STRACE)) context.skip("missing strace: apt-get install strace");
	using project = userProject(files);
	const findSyncFlags = async (...flags: string[]) => {
		const traced = ["-f", "-e", "trace=openat", "-o", "trace.txt", process.execPath, ...flags, "app.js"];
		await runCommand(STRACE, traced, { cwd: project.folder, env: { SKEIN_POOL_THREADS: "1", UV_USE_IO_URING: "0" } });
		const calls = project.lines("trace.txt").join("\n").match(opening);
		return new Set(calls?.map((call) => call.includes("O_SYNC")));
	};
	expect(await findSyncFlags(...restrict(project), ...FOR_THREADS)).toEqual(new Set([true]));
	expect(await findSyncFlags()).toEqual(new Set([false]));
});

it("a file outside the allowed paths is refused, and the error names the flag", async () => {
	using project = userProject({
		"app.js": `import { openFile, writeFile } from "skein/files";
const print = ({ message }) => console.log(message);
await openFile("file:../outside").catch(print);
await writeFile("file:other/old", "new").catch(print);`,
		"other/old": "old",
	});
	const { stdout, stderr } = await project.node(...restrict(project), "app.js");
	expect(stdout, stderr).toMatch(/^EACCES: .*--allow-fs-read\nEACCES: .*--allow-fs-write\n$/);
	expect([readdirSync(join(project.folder, "other")), project.lines("other/old")]).toEqual([["old"], ["old"]]);
});

it("a command succeeds although it may not read /proc", async () => {
	using project = userProject({});
	expect(await project.node(...restrict(project), CLI, "--version")).toMatchObject({ code: 0, stderr: "" });
});
