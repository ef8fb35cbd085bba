import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import type { RunningTask } from "../../src/thread/running-task.js";
import { countReads, TaskMemory } from "../../src/thread/task-memory.js";

countReads();

it.each([
	["a promise", (path: string) => fs.promises.readFile(path)],
	["a callback", (path: string) => promisify(fs.readFile)(path)],
])("tasks are not measured while they wait for readFile with %s", async (_, read) => {
	using directory = fs.mkdtempDisposableSync(join(tmpdir(), "skein-reads-"));
	// A named pipe cannot be opened until it has a writer.
	const pipe = join(directory.path, "slow");
	execFileSync("mkfifo", [pipe]);
	const reading = read(pipe);
	const tasks = [{ isOver: false } as RunningTask];
	const start = performance.now();
	await new TaskMemory().respond({ target: 0, limit: 1 }, { find: () => tasks, isShared: () => false });
	const waited = performance.now() - start;
	fs.writeFileSync(pipe, "data");
	expect(String(await reading)).toBe("data");
	expect(waited).toBeGreaterThanOrEqual(250);
});
