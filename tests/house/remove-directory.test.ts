import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isAlive, platform } from "@skein/kernel";
import { expect, it, onTestFinished } from "vitest";
import { removeDirectory } from "../support/remove-directory.js";

const WRITER = 'for (let n = 0; ; n += 1) { fs.writeFileSync(String(n % 500), ""); if (n === 0) console.log(); }';

it("a directory is removed although a process keeps writing in it, and its neighbour's process stays", async (context) => {
	if (!platform.isLinux) context.skip("only Linux shows where processes work");
	const parent = realpathSync(mkdtempSync(join(tmpdir(), "skein-removed-")));
	onTestFinished(() => removeDirectory(parent));
	const start = async (name: string): Promise<ChildProcess> => {
		mkdirSync(join(parent, name));
		const child = spawn(process.execPath, ["-e", WRITER], { cwd: join(parent, name) });
		await once(child.stdout, "data");
		return child;
	};
	const [writer, neighbour] = await Promise.all([start("app"), start("app2")]);
	removeDirectory(join(parent, "app"));
	expect([existsSync(join(parent, "app")), isAlive(neighbour.pid!)]).toEqual([false, true]);
	expect(await once(writer, "exit")).toEqual([null, "SIGKILL"]);
});
