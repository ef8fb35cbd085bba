/** The work for one document. It is an ordinary function, which the dataset in main.ts calls on the nodes. */
import { pathToFileURL } from "node:url";
import { openFile } from "skein/files";
import { signatureOf } from "./signature.js";

export interface Document {
	readonly path: string;
	readonly signature: Uint32Array;
	/** The most frequent words, with their counts. */
	readonly terms: ReadonlyMap<string, number>;
}

const WORD = /[\p{L}\p{N}][\p{L}\p{N}_'-]*/gu;
/** These words are in nearly every document or declaration, so they say nothing about a single one. */
const EMPTY = new Set(
	"about also and any been but can default else export extends false for from have import interface into more not null only other return should such that the their then there this true type undefined use used using void when where which will with you your const declare function readonly string number boolean static public private sourcemappingurl".split(
		" ",
	),
);
const MAX_TERMS = 40;
const TERM = /^\D.{3,39}$/;

export async function readDocument(path: string): Promise<Document> {
	await using file = await openFile(pathToFileURL(path).href);
	let text = "";
	for await (const line of file.lines()) text += `${line}\n`;
	const words = text.normalize().toLowerCase().match(WORD) ?? [];
	const terms = words.filter((word) => TERM.test(word) && !EMPTY.has(word));
	return { path, signature: signatureOf(words), terms: mostFrequent(terms, MAX_TERMS) };
}

export function mostFrequent(words: readonly string[], limit = Infinity): Map<string, number> {
	const counts = new Map<string, number>();
	for (const word of words) counts.set(word, (counts.get(word) ?? 0) + 1);
	return new Map([...counts].sort((a, b) => b[1] - a[1]).slice(0, limit));
}
