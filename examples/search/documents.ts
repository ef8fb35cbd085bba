/** Reads the Markdown files of a directory, in pieces of similar length. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { openFile } from "skein/files";

export interface Document {
	readonly path: string;
	readonly text: string;
}

/** Characters. */
const PIECE = 100_000;

export async function* readDocuments(folder: string): AsyncGenerator<Document[]> {
	let piece: Document[] = [];
	let length = 0;
	for (const path of readdirSync(folder, { encoding: "utf8", recursive: true }).sort()) {
		if (!path.endsWith(".md") || !statSync(join(folder, path)).isFile()) continue;
		// Editors save texts in several encodings, which `lines` recognises.
		await using file = await openFile(pathToFileURL(join(folder, path)).href);
		let text = "";
		for await (const line of file.lines()) text += `${line}\n`;
		piece.push({ path, text });
		length += text.length;
		if (length <= PIECE) continue;
		yield piece;
		piece = [];
		length = 0;
	}
	yield piece;
}
