/** Makes the `process.exitCode` that a task sets the program's, before the program sees the outcome of that task. */
import { callWatch } from "../call/pending-calls.js";
import type { ResolvedConfig } from "../config/resolved-config.js";
import { findRunFile, followExitCodes, publishExitCodeReset } from "../config/run-file.js";

/** What the word holds while no thread has a new code. */
const NONE = -(2 ** 31);

export interface TaskExitCodes {
	/** Where the threads of a runtime report the code. Absent if they may run the calls of other programs. */
	readonly exitCode?: SharedArrayBuffer | number | undefined;
	/** To be called after a batch of replies from a thread. */
	readonly afterReplies?: () => void;
	/** To be called after a batch of frames from another node. */
	readonly afterFrames?: (() => void) | undefined;
}

let ofProgram: TaskExitCodes | undefined;

export function taskExitCodes({ program, listen, discovery }: ResolvedConfig): TaskExitCodes {
	if (program !== undefined) return { exitCode: findRunFile("readSurroundings") };
	const file = findRunFile("writeSurroundings");
	const addresses = [listen ?? [], discovery.static, discovery.dns ?? [], discovery.lan ?? []].flat();
	if (file === undefined && !addresses.every((address) => address.startsWith("memory:"))) return {};
	ofProgram ??= watchCodes(file);
	return ofProgram;
}

function watchCodes(file: number | undefined): TaskExitCodes {
	const ofNodes = file === undefined ? undefined : followExitCodes(file);
	const word = new Int32Array(new SharedArrayBuffer(8)).fill(NONE, 0, 1);
	const ofThreads = (): number | undefined => (word[0] === NONE ? undefined : Atomics.exchange(word, 0, NONE));
	// Node.js allows no setter for the property, so each call checks it until it has been reset.
	const publishReset = (): void => {
		if (Number(process.exitCode ?? 0) !== 0) return;
		callWatch.added = undefined;
		Atomics.add(word, 1, 1);
		if (file !== undefined) publishExitCodeReset(file);
	};
	const adopt = (take: () => number | undefined) => (): void => {
		const code = take();
		if (code === undefined) return;
		process.exitCode = code;
		callWatch.added = publishReset;
	};
	// The program may end before it has read a reply. This comes first, so that other listeners find the code.
	process.prependListener("exit", () => {
		const code = ofThreads() || ofNodes?.();
		if (code) process.exitCode ??= code;
	});
	return { exitCode: word.buffer, afterReplies: adopt(ofThreads), afterFrames: ofNodes && adopt(ofNodes) };
}
