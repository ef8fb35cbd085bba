/** The work of an uneven item. Skein and the bare workers run this same code, because its garbage affects the time. */
import { readFile } from "node:fs/promises";

export const FILES = {
	small: new URL("uneven-costs.js", import.meta.url),
	large: new URL("../functions.js", import.meta.url),
} as const;

export type FileName = keyof typeof FILES;

/** Keeps its core busy for exactly this time. */
export function spin(milliseconds: number): number {
	const until = performance.now() + milliseconds;
	while (performance.now() < until);
	return milliseconds;
}

export async function readAndSpin(file: FileName, milliseconds: number): Promise<number> {
	await readFile(FILES[file]);
	return spin(milliseconds);
}
