/** The job of `skein cluster inject word-count`, and how it reads the texts of a directory in pieces of similar length. */

import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { decodeText, guessingDecoder, isUtf8 } from "@skein/kernel";
import { defineJob } from "./diffuse.js";
import { addCounts, countWords } from "./word-service.js";

/** In characters. A longer file is split at the end of a line. */
const PIECE_LENGTH = 64 * 1024;

/** @param onOther called with each file that is not text, such as an image */
export async function* readTexts(path: string, onOther: (file: string) => void): AsyncGenerator<string[]> {
	let piece: string[] = [];
	let length = 0;
	for await (const file of filesIn(path)) {
		const text = textOf(await readFile(file));
		if (text.includes("\0")) {
			onOther(file);
			continue;
		}
		for (let at = 0; at < text.length;) {
			const end =
				text.length - at <= PIECE_LENGTH ? text.length : text.indexOf("\n", at + PIECE_LENGTH) + 1 || text.length;
			piece.push(text.slice(at, end));
			length += end - at;
			at = end;
			if (length < PIECE_LENGTH) continue;
			yield piece;
			piece = [];
			length = 0;
		}
	}
	yield piece;
}

const textOf = (bytes: Buffer): string =>
	isUtf8(bytes) ? guessingDecoder(bytes.subarray(0, PIECE_LENGTH))(bytes).replace(/^\ufeff/, "") : decodeText(bytes);

async function* filesIn(path: string): AsyncGenerator<string> {
	if (!(await stat(path)).isDirectory()) {
		yield path;
		return;
	}
	for (const entry of await readdir(path, { withFileTypes: true })) {
		const inner = join(path, entry.name);
		if (entry.isDirectory()) yield* filesIn(inner);
		else if (entry.isFile()) yield inner;
	}
}

/** The job of `skein cluster inject word-count`. It counts how often each word occurs in the files of a directory. */
export const wordCount = defineJob({
	split: (path: string) =>
		readTexts(path, (file) => console.error(`skein: ${file} is not a text file, so its words are not counted`)),
	work: countWords,
	merge: addCounts,
});
