import { inspect } from "node:util";
import { expect, it } from "vitest";
import { RunningTask } from "../dist/thread/running-task.js";
import type { TaskHost } from "../dist/thread/task-host.js";

it("a program that logs its task does not log the runtime behind it", () => {
	const host = { owner: { secret: "of the cluster" } } as TaskHost<RunningTask>;
	const identity = { call: 0, function: "app/f", origin: 1, sequence: 1, attempt: 0, remaining: 0, since: 0 };
	const task = new RunningTask(host, identity);
	expect(JSON.stringify(task) + inspect(task, { depth: null })).not.toContain("of the cluster");
});
