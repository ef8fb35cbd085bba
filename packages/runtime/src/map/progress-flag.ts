/**
 * Signals to worker threads whether bars are on the terminal. Threads write their output themselves, so they must erase
 * the bars.
 *
 * The threads of the program read a shared word. Those of the nodes of `skein run` are in other processes, and read a mode bit
 * of the unnamed file that these share with the program.
 */
import { fchmodSync, fstatSync } from "node:fs";
import { platform } from "@skein/kernel";
import type { BarFlag } from "@skein/pool/thread";
import { findRunFile } from "../config/run-file.js";

/** Erases from the cursor to the end of the screen. */
export const ERASE_BELOW = "\x1b[J";

const FILE_MODE = 0o600;
const BAR_BIT = 0o100;

let own: BarFlag | undefined;

/** The flag that the threads of this process get. */
export function getBarFlag(): BarFlag {
	own ??= { word: new Int32Array(new SharedArrayBuffer(4)), file: findRunFile("readSurroundings") };
	return own;
}

export const isNodeOfRun = (): boolean => getBarFlag().file !== undefined;

export function setBarFlag(isShown: boolean): void {
	Atomics.store(getBarFlag().word, 0, isShown ? 1 : 0);
	const file = findRunFile("writeSurroundings");
	if (file !== undefined && !platform.hasPermissionModel) fchmodSync(file, isShown ? FILE_MODE | BAR_BIT : FILE_MODE);
}

/** A worker thread calls this once. The result says what must precede its next write to a terminal. */
export function adoptBarFlag(flag: BarFlag | undefined): () => string {
	own = flag;
	const { word, file } = getBarFlag();
	const isShown = (): boolean => (file === undefined ? Atomics.load(word, 0) : fstatSync(file).mode & BAR_BIT) !== 0;
	return () => (isShown() ? ERASE_BELOW : "");
}
