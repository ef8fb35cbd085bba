/**
 * A thread that asks other threads which task each of them runs. It uses the inspector within the process, and opens no port.
 *
 * The main thread cannot do this itself. Node would call its listener while it iterates over the list of threads, and would change this
 * list if a thread started or ended at that moment. The process then ends with a segmentation fault.
 */
import { Session } from "node:inspector";
import { parentPort, workerData } from "node:worker_threads";
import { createInspectorGate, realClock } from "@skein/kernel";
import type { BlockingTask } from "../thread/blocking-task.js";
import type { AskOpening, AskRequest } from "./ask-threads.js";

interface InspectorResponse {
	readonly result?: { readonly result?: { readonly value?: BlockingTask } };
}

const { expression, timeoutMs, sessions, isEnding, exits } = workerData as AskOpening;
const betweenExits = createInspectorGate(exits, realClock);

parentPort!.on("message", async ({ threadIds, port }: AskRequest) => {
	Atomics.add(sessions, 0, 1);
	const tasks = Atomics.load(isEnding, 0) === 0 ? await ask(threadIds) : [];
	Atomics.sub(sessions, 0, 1);
	Atomics.notify(sessions, 0);
	port.postMessage(tasks);
	port.close();
});

async function ask(threadIds: readonly number[]): Promise<readonly BlockingTask[]> {
	const tasks: BlockingTask[] = [];
	const session = new Session();
	session.connectToMainThread();
	let isOver = false;
	await new Promise<void>((resolve) => {
		let left = threadIds.length;
		session.on("NodeWorker.attachedToWorker", ({ params: { sessionId, workerInfo } }) => {
			// Other threads may be starting or ending, or belong to the program.
			if (!threadIds.some((id) => workerInfo.title.startsWith(`[worker ${id}]`))) return;
			const params = { expression, returnByValue: true };
			const message = JSON.stringify({ id: 1, method: "Runtime.evaluate", params });
			betweenExits(() => {
				if (!isOver) session.post("NodeWorker.sendMessageToWorker", { sessionId, message });
			});
		});
		session.on("NodeWorker.receivedMessageFromWorker", ({ params: { message } }) => {
			const task = (JSON.parse(message) as InspectorResponse).result?.result?.value;
			if (task !== undefined) tasks.push(task);
			left -= 1;
			// The session must not be closed from its own callback.
			if (left === 0) realClock.schedule(0, resolve);
		});
		betweenExits(() => {
			realClock.schedule(timeoutMs, resolve);
			session.post("NodeWorker.enable", { waitForDebuggerOnStart: false });
		});
	});
	isOver = true;
	await new Promise<void>((resolve) => betweenExits(() => resolve(session.disconnect())));
	return tasks;
}
