import { execFile } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import { Worker } from "node:worker_threads";
import { endThreads } from "@skein/kernel";
import { expect, it, onTestFinished } from "vitest";
import { askThreads } from "../dist/host/ask-threads.js";

/** Starts a thread that runs `then` when it can respond to the query. */
async function startThread(then: string): Promise<Worker> {
	const code = `const { parentPort, threadId } = require("node:worker_threads");
		globalThis[Symbol.for("skein.blocking-task")] = () => {
			parentPort.postMessage("asked");
			return { thread: threadId, call: 7 };
		};
		parentPort.postMessage("ready");
		${then}`;
	const worker = new Worker(code, { eval: true, execArgv: [] });
	onTestFinished(async () => void (await worker.terminate()));
	await once(worker, "message");
	return worker;
}

const BLOCK = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)";

// If the main thread asks by itself, the process of this test ends with a segmentation fault.
it("asks a blocked thread and no other, while threads start and are terminated", async () => {
	const [blocked, other] = await Promise.all([startThread(BLOCK), startThread(BLOCK)]);
	const received: unknown[] = [];
	other.on("message", (message) => received.push(message));
	let started = 0;
	const startAndEnd = async (): Promise<void> => {
		for (; started < 40; started += 1) {
			const worker = await startThread(BLOCK);
			await endThreads(() => worker.terminate());
		}
	};
	const others = Promise.all([startAndEnd(), startAndEnd(), startAndEnd()]);
	const answers: unknown[] = [];
	// On a very busy machine a response may come too late.
	while (started < 40 || answers.length === 0) answers.push(...(await askThreads([blocked.threadId])).values());
	await others;
	expect(answers).toEqual(answers.map(() => ({ thread: blocked.threadId, call: 7 })));
	expect(received).toEqual([]);
});

it("a process that ends during a query prints nothing about a debugger", async () => {
	// The thread responds only when the exiting process waits for it, so the session is open until then.
	const thread = `globalThis[Symbol.for("skein.blocking-task")] = () => {
			require("node:worker_threads").parentPort.postMessage("asked");
			Atomics.wait(require("node:worker_threads").workerData, 0, 0);
		};
		require("node:worker_threads").parentPort.postMessage("ready");
		setInterval(() => undefined, 1_000);`;
	const program = `import { once } from "node:events";
		import { Worker } from "node:worker_threads";
		import { askThreads } from ${JSON.stringify(new URL("../dist/host/ask-threads.js", import.meta.url))};
		const gate = new Int32Array(new SharedArrayBuffer(4));
		const worker = new Worker(${JSON.stringify(thread)}, { eval: true, execArgv: [], workerData: gate });
		await once(worker, "message");
		worker.once("message", () => {
			const { wait } = Atomics;
			Atomics.wait = (words, index, value) => {
				Atomics.store(gate, 0, 1);
				Atomics.notify(gate, 0);
				// Without the timeout, which a busy machine might reach.
				return wait(words, index, value);
			};
			process.exit();
		});
		for (;;) await askThreads([worker.threadId]);`;
	const ended = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program]);
	expect(ended.stderr).toBe("");
});
