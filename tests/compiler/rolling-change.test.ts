import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { startNatsServer } from "@skein/testkit";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { runCommand } from "../support/run-command.ts";
import { CLI } from "../support/start-node.ts";

// Each of these tests starts compilers or programs, which takes long on a busy machine.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const directory = realpathSync(mkdtempSync(join(tmpdir(), "skein-rolling-")));
const socket = (name: string): string => `unix://${join(directory, `${name}.sock`)}`;

/** One program in three versions. The second one adds an optional member, and the third one needs another type. */
const VERSIONS: Readonly<Record<string, { parameter: string; argument: string }>> = {
	one: { parameter: "{ width: number }", argument: "{ width: 3 }" },
	two: { parameter: "{ width: number; height?: number }", argument: "{ width: 3, height: 2 }" },
	three: { parameter: "{ width: string }", argument: '{ width: "3" }' },
};

async function build(name: string): Promise<void> {
	const folder = join(directory, name);
	mkdirSync(join(folder, "src"), { recursive: true });
	mkdirSync(join(folder, "node_modules"));
	symlinkSync(join(ROOT, "node_modules/skein"), join(folder, "node_modules/skein"));
	symlinkSync(join(ROOT, "node_modules/@types"), join(folder, "node_modules/@types"));
	const compilerOptions = {
		target: "es2022",
		module: "nodenext",
		strict: true,
		types: ["node"],
		lib: ["es2023"],
		skipLibCheck: true,
		outDir: "dist",
		rootDir: "src",
	};
	const { parameter, argument } = VERSIONS[name]!;
	const files: Record<string, string> = {
		"package.json": JSON.stringify({ name: "my-app", type: "module" }),
		"tsconfig.json": JSON.stringify({ compilerOptions, include: ["src"] }),
		"src/area.ts": `import { distributed } from "skein";
export const area = distributed({ idempotent: true }, (shape: ${parameter}): string => \`${name}:\${typeof shape.width}\`);`,
		"src/main.ts": `import { createRuntime, isSkeinError } from "skein";
import { area } from "./area.js";
await using rt = await createRuntime({ pool: { threads: 0 }, discovery: { static: process.argv.slice(2) } });
try {
	const answers = await Promise.all(Array.from({ length: 40 }, () => rt.spawnFn(area, ${argument})));
	console.log([...new Set(answers)].sort().join(" "));
} catch (error) {
	console.log(isSkeinError(error) ? \`\${error.code} \${error.message}\` : error);
}`,
	};
	if (name === "one")
		files["src/store.ts"] = `import { durable } from "skein/durable";
import { area } from "./area.js";
await durable({ key: "first" }).spawnFn(area, ${argument});`;
	for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
	if (name !== "one") writeFileSync(join(folder, "skein.lock"), lock);
	const check = await runCommand(process.execPath, [CLI, "check", "--accept"], { cwd: folder });
	expect(check.stderr).toBe("");
	if (name === "one") lock = readFileSync(join(folder, "skein.lock"), "utf8");
	const built = await runCommand(process.execPath, [CLI, "build"], { cwd: folder });
	expect(built.stderr).toBe("");
}
let lock = "";

const nodes = new Map<string, ChildProcess>();
async function startNode(version: string, name = version): Promise<ChildProcess> {
	const entry = join(directory, version, "dist/area.js");
	const args = ["node", "--name", name, "--transport", socket(name), "--entry", entry, "--threads", "1"];
	const child = fork(CLI, args, { stdio: ["ignore", "ignore", "inherit", "ipc"] });
	nodes.set(name, child);
	await once(child, "message");
	return child;
}

/** Returns what a caller of this version gets from these nodes. */
async function callFrom(version: string, ...at: string[]): Promise<string> {
	const { stdout, stderr } = await runCommand(process.execPath, [
		join(directory, version, "dist/main.js"),
		...at.map(socket),
	]);
	expect(stderr).toBe("");
	return stdout.trim();
}

beforeAll(async () => {
	for (const name of Object.keys(VERSIONS)) await build(name);
	for (const name of Object.keys(VERSIONS)) await startNode(name);
});
afterAll(async () => {
	for (const child of nodes.values()) child.kill("SIGKILL");
	rmSync(directory, { recursive: true, force: true });
});

describe("while a program is rolled out", () => {
	it("calls go only to nodes whose contract fits (W28)", async () => {
		expect(await callFrom("one", "one", "three")).toBe("one:number");
		expect(await callFrom("three", "one", "two", "three")).toBe("three:string");
	});

	it("the new version serves and calls what its lock says it may (W29)", async () => {
		expect(await callFrom("two", "one")).toBe("one:number");
		expect(await callFrom("two", "two", "three")).toBe("two:number");
	});

	it("a value that is not of its type never reaches the function", async () => {
		const args = ["call", "my-app/area", '{"width":"3"}', "--seed", socket("one")];
		const { stderr } = await runCommand(process.execPath, [CLI, ...args]);
		expect(stderr).toContain('my-app/area: argument 1, .width: expected number, got string "3"');
	});

	it("a stored call waits for a node that fits it, and the check of the new version warns", async (context) => {
		const server = await startNatsServer();
		if (server.missing !== undefined) return context.skip(server.missing);
		vi.stubEnv("SKEIN_DURABLE_SERVER", server.uri);
		const run = (args: readonly string[], cwd: string) =>
			runCommand(process.execPath, args, { cwd: join(directory, cwd), env: { SKEIN_DURABLE_SERVER: server.uri } });
		vi.stubEnv("SKEIN_POOL_THREADS", "0");
		const stored = await run(["dist/store.js"], "one");
		vi.stubEnv("SKEIN_POOL_THREADS", undefined);
		expect(stored).toMatchObject({ stderr: "", code: 0 });
		const show = async (): Promise<string> => (await run([CLI, "durable", "show", "first"], "one")).stdout;
		const later = await startNode("three", "later");
		await expect.poll(show).toContain("sleeping");
		expect((await run([CLI, "check", "--durable"], "three")).stderr).toBe(
			"my-app/area: the types no longer match 1 stored durable calls, which will wait for a node with the earlier version\n",
		);
		expect((await run([CLI, "check", "--durable"], "two")).stderr).toBe("");
		const fitting = await startNode("two", "fitting");
		await expect.poll(show).toContain("two:number");
		for (const child of [later, fitting]) child.kill("SIGKILL");
		vi.unstubAllEnvs();
		await server.stop();
	});

	it("the old version works until its last node has drained, and then an error lists the version of each node", async () => {
		const old = nodes.get("one")!;
		const ended = once(old, "exit");
		old.kill("SIGTERM");
		await ended;
		expect(await callFrom("one", "three")).toMatch(
			/^SKEIN_CONTRACT_MISMATCH my-app\/area: this program was built with the contract [0-9a-f]{16}, and no node is compatible with it: three has [0-9a-f]{16}; /,
		);
	});
});
