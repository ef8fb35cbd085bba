/** Lets a program end with the `process.exitCode` that one of its tasks has set. */
import type { ResolvedConfig } from "../config/resolved-config.js";
import { findSurroundings, readExitCode } from "../config/run-surroundings.js";

let word: Int32Array<SharedArrayBuffer> | undefined;

/** Where the threads of a runtime report the code. Undefined if they may run the calls of other programs. */
export function exitCodeTarget({ program, listen, discovery }: ResolvedConfig): SharedArrayBuffer | number | undefined {
	if (program !== undefined) return findSurroundings("readSurroundings");
	const ofNodes = findSurroundings("writeSurroundings");
	const addresses = [listen ?? [], discovery.static, discovery.dns ?? [], discovery.lan ?? []].flat();
	if (ofNodes === undefined && !addresses.every((address) => address.startsWith("memory:"))) return undefined;
	if (word === undefined) {
		const ofThreads = new Int32Array(new SharedArrayBuffer(4));
		word = ofThreads;
		// It comes first, so that other listeners find the code. One that the program has set itself stays.
		process.prependListener("exit", () => {
			const code = Atomics.load(ofThreads, 0) || (ofNodes !== undefined && readExitCode(ofNodes));
			if (code) process.exitCode ??= code;
		});
	}
	return word.buffer;
}
