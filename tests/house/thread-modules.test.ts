// Every module costs each starting thread about half a millisecond. These tests check which files of the installed
// package a thread has imported when it has run its first task.
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { runCommand } from "../support/run-command.js";
import { userProject } from "../support/user-project.js";

const FOLDER = fileURLToPath(new URL(".", import.meta.url));

it("a thread imports seven files of Skein to run its first task", async () => {
	const program = fileURLToPath(new URL("./fixtures/thread-modules.mjs", import.meta.url));
	const { stdout, stderr } = await runCommand(process.execPath, [program]);
	expect(stderr).toBe("");
	const modules = JSON.parse(stdout) as string[];
	const ours = modules.flatMap(
		(path) => /\/skein\/dist\/(.*?)(?:(?<=internal\/.*)-[\w-]{8})?\.c?js$/.exec(path)?.[1] ?? [],
	);
	expect(ours.toSorted()).toEqual([
		"index",
		"internal/core",
		"internal/import-module",
		"internal/start-thread",
		"internal/thread-entry",
		"internal/words",
		"register-function",
	]);
});

// Node.js may abort the process if a thread is ended while `require` links an ES module.
it("a thread has what CommonJS modules with functions require before it loads one", async () => {
	const program = fileURLToPath(new URL("./fixtures/required-in-thread.cjs", import.meta.url));
	const { stdout, stderr } = await runCommand(process.execPath, [program]);
	expect(stderr).toBe("");
	expect(JSON.parse(stdout)).toEqual(expect.arrayContaining(["index.js", "register-function.js"]));
});

it("a program loads neither what hosts threads nor the client for NATS before it needs them", async () => {
	const code = `await import("skein"); console.log(Object.keys((await import("node:module")).default._cache).filter((file) => /piscina|nats-io/.test(file)).length);`;
	const { stdout, stderr } = await runCommand(process.execPath, ["--input-type=module", "-e", code], { cwd: FOLDER });
	expect(stderr).toBe("");
	expect(stdout).toBe("0\n");
});

it("a program that imports skein/data loads no parser before it reads a file", async () => {
	const code = `await import("skein/data"); console.log((await import("./fixtures/loaded-modules.mjs")).loadedModules().join("\\n"));`;
	const { stdout, stderr } = await runCommand(process.execPath, ["--input-type=module", "-e", code], { cwd: FOLDER });
	expect(stderr).toBe("");
	expect(stdout).toContain("dist/data.js");
	expect(stdout).not.toMatch(/parquet|csv/);
});

it("a program that runs a dataset loads none of Node's modules for TLS, DNS, HTTP, child processes and web streams", async () => {
	using project = userProject({
		"app.js": `import { fromItems } from "skein/data";
await fromItems([1]).count();
console.log(process.moduleLoadList.join("\\n"));`,
	});
	const { stdout, stderr } = await project.node("app.js");
	expect(stderr).toBe("");
	expect(stdout).toMatch(/^NativeModule worker_threads$/m);
	expect(stdout.match(/^NativeModule (?:tls|dns.*|https?|child_process|stream\/web)$/gm)).toBeNull();
});

it("the loader leaves the program's imports to Node, but not those among Skein's own files", async () => {
	const code = `
		import module from "node:module";
		function resolve(name, context, next) {
			if (/core-|loaded-modules/.test(name)) throw new Error(name);
			return next(name, context);
		}
		if (module.registerHooks) module.registerHooks({ resolve });
		else module.register("data:text/javascript,export " + encodeURIComponent(resolve));
		await import("skein/register");
		await import("skein");
		await import("./fixtures/loaded-modules.mjs").catch(({ message }) => console.log(message));`;
	const { stdout, stderr } = await runCommand(process.execPath, ["--input-type=module", "-e", code], { cwd: FOLDER });
	expect(stderr).toBe("");
	expect(stdout).toBe("./fixtures/loaded-modules.mjs\n");
});
