// Without `module.registerHooks`, each thread with Skein's loader gets a second one for the hooks. These tests count the
// workers that a process has started, and check that threads do not compile the same code again.
import { fork } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, readdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import module from "node:module";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 120_000 });

/** The workers that the loader of one thread needs. */
const HOOKS = "registerHooks" in module ? 0 : 1;

/** Node numbers all workers of a process in the order of their start, also its own. */
const JOBS = `import { threadId, Worker } from "node:worker_threads";
import { distributed } from "skein";
export const where = distributed((): number => threadId);
export const countWorkers = distributed((): string => {
	const next = new Worker("", { eval: true, execArgv: [] });
	return \`\${next.threadId - 1} workers, at \${/\\w+\\.[jt]s:\\d+/.exec(new Error().stack!)}\`;
});
`;
const APP = `import { createRuntime } from "skein";
import { countWorkers, where } from "./jobs.js";
const runtime = await createRuntime({ pool: { threads: 2 } });
const used = new Set<number>();
while (used.size < 2) for (const id of await Promise.all([1, 2, 3, 4].map(() => runtime.spawnBlocking(where)))) used.add(id);
console.log(await runtime.spawnFn(countWorkers));
await runtime.shutdown();
`;
const compilerOptions = { target: "es2022", module: "nodenext", types: ["node"], skipLibCheck: true, noCheck: true };

/** What `countWorkers` says on a node with one thread. */
async function countOnNode(project: UserProject, entry: string): Promise<string> {
	const args = ["node", "--entry", entry, "--threads", "1", "--transport", `unix://${project.folder}/node.sock`];
	const node = fork(CLI, args, { cwd: project.folder, execArgv: [], stdio: ["ignore", "ignore", "inherit", "ipc"] });
	onTestFinished(() => void node.kill("SIGKILL"));
	const [{ ready }] = await once(node, "message");
	const { stdout, stderr } = await project.skein("call", "my-app/countWorkers", "--seed", ready);
	node.kill();
	await once(node, "exit");
	return stdout + stderr;
}

it("a process starts workers for the loader only where code needs the loader and Node has no other hooks", async () => {
	using project = userProject({
		"tsconfig.json": JSON.stringify({ compilerOptions: { ...compilerOptions, rootDir: "src", outDir: "dist" } }),
		"src/jobs.ts": JOBS,
		"src/app.ts": APP,
	});
	const counted = async (...args: string[]): Promise<string> => (await project.node(...args)).stdout;
	expect(await project.skein("build")).toMatchObject({ code: 0, stderr: "" });
	expect(await counted("--import", "skein/register", "src/app.ts")).toMatch(`${2 + 3 * HOOKS} workers`);
	expect(await counted("dist/app.js")).toMatch("2 workers");
	// A node has one more worker, which sends its heartbeats.
	expect(await countOnNode(project, "src/jobs.ts")).toMatch(`${2 + HOOKS} workers, at jobs.ts:6`);
	expect(await countOnNode(project, "dist/jobs.js")).toMatch("2 workers, at jobs.ts:6");
});

/** Node says in this mode what it does with each file. */
const TAKEN = /cache for (?:ESM )?\S+\/core-[\w-]+\.js was accepted/;

it("threads take the code that earlier threads have compiled, where Node can keep it", async () => {
	using project = userProject({
		"jobs.js": `import { distributed } from "skein";
			export const add = distributed({ id: "add", module: import.meta.url }, (a, b) => a + b);`,
		"app.js": `import { spawnFn } from "skein";
			import { add } from "./jobs.js";
			console.log(String(await spawnFn(add, 1, 2)));
			if (process.argv[2] === "dies") process.kill(process.pid, "SIGKILL");`,
	});
	// The directory lies next to the real files of the package, so this project needs a copy of them.
	const [skein, cache] = ["skein", ".cache"].map((name) => join(project.folder, "node_modules", name)) as [
		string,
		string,
	];
	const installed = realpathSync(skein);
	rmSync(skein);
	cpSync(installed, skein, { recursive: true });
	symlinkSync(join(dirname(installed), "piscina"), join(dirname(skein), "piscina"));
	const takesCode = async (env: NodeJS.ProcessEnv, ...args: string[]): Promise<boolean> => {
		const all = { SKEIN_POOL_THREADS: "1", NODE_DEBUG_NATIVE: "COMPILE_CACHE", NODE_COMPILE_CACHE: undefined, ...env };
		const { stdout, stderr } = await runCommand(process.execPath, ["app.js", ...args], {
			cwd: project.folder,
			env: all,
		});
		expect(stdout).toBe("3\n");
		return TAKEN.test(stderr);
	};
	const canKeep = "flushCompileCache" in module;

	expect(await takesCode({ NODE_DISABLE_COMPILE_CACHE: "1" })).toBe(false);
	expect(existsSync(cache)).toBe(false);
	expect(await takesCode({}, "dies")).toBe(false);
	expect(await takesCode({})).toBe(canKeep);
	if (!canKeep) return;

	const files = readdirSync(cache, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
	for (const { parentPath, name } of files) writeFileSync(join(parentPath, name), "damaged");
	expect(await takesCode({})).toBe(false);
	expect(await takesCode({})).toBe(true);

	// No directory can be made where a file is.
	rmSync(cache, { recursive: true });
	writeFileSync(cache, "");
	expect(await takesCode({})).toBe(false);
});

it("the main thread uses the compile cache if it has the loader", async () => {
	using project = userProject({
		"app.js": `import module from "node:module"; console.log(String(module.getCompileCacheDir?.()));`,
	});
	const { stdout } = await runCommand(process.execPath, ["--import", "skein/register", "app.js"], {
		cwd: project.folder,
		env: { NODE_COMPILE_CACHE: undefined },
	});
	expect(stdout).toContain("flushCompileCache" in module ? "node_modules/.cache/skein" : "undefined");
});
