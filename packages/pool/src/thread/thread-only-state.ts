/** Warns when a function uses state of `process` that a worker thread does not share with its program. Each warning comes once in a thread. */
import { isMainThread } from "node:worker_threads";
import { warnAtOnce } from "../disposal.js";

const CODE = "SKEIN_NODE_SURROUNDINGS";

let hasWarnedOfExitCode = false;

/** Called before a task is answered if `process.exitCode` is set, because the program may end right afterwards. Node.js allows no setter for this property. */
export function warnOfExitCode(id: string): void {
	if (isMainThread || hasWarnedOfExitCode) return;
	hasWarnedOfExitCode = true;
	const what = `process.exitCode was set to ${process.exitCode} in the worker thread of ${id}`;
	warnAtOnce(CODE, `${what}, which does not affect the program. Return the code, or throw an error`);
}

/** The input of a worker thread is always empty. */
export function watchStdin(): void {
	const { get } = Object.getOwnPropertyDescriptor(process, "stdin") ?? {};
	if (get === undefined) return;
	let watched: NodeJS.ReadStream | undefined;
	const watch = (stream: NodeJS.ReadStream): NodeJS.ReadStream => {
		const { read } = stream;
		stream.read = (size) => {
			stream.read = read;
			warnAtOnce(
				CODE,
				"process.stdin is empty in a worker thread. Read it in the program, and pass the data to the function",
			);
			return stream.read(size);
		};
		return stream;
	};
	Object.defineProperty(process, "stdin", { get: () => (watched ??= watch(get.call(process))) });
}
