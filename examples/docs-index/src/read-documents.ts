/** The distributed part. It reads documents, and returns the frequent words and the signature of each. */
import { pathToFileURL } from "node:url";
import { distributed } from "skein";
import { openFile } from "skein/files";
import { HASHES, signatureOf } from "./signature.js";

export interface DocumentTerm {
	readonly word: string;
	readonly count: number;
}

export interface ReadBatch {
	/** The signatures of all documents one after the other, with `HASHES` numbers each. */
	readonly signatures: Uint32Array;
	/** The most frequent words of each document. */
	readonly terms: readonly (readonly DocumentTerm[])[];
	readonly bytes: number;
}

const WORD = /[\p{L}\p{N}][\p{L}\p{N}_'-]*/gu;
/** These words are in nearly every document or declaration, so they say nothing about a single one. */
const EMPTY = new Set(
	"about also and any been but can default else export extends false for from have import interface into more not null only other return should such that the their then there this true type undefined use used using void when where which will with you your const declare function readonly string number boolean static public private sourcemappingurl".split(
		" ",
	),
);
const MAX_TERMS = 40;
const MIN_TERM_LENGTH = 4;
const MAX_TERM_LENGTH = 40;

export const readDocuments = distributed(
	{ idempotent: true, retries: 5 },
	async (paths: readonly string[]): Promise<ReadBatch> => {
		const signatures = new Uint32Array(HASHES * paths.length);
		let bytes = 0;
		const terms: DocumentTerm[][] = [];
		for (const [at, path] of paths.entries()) {
			await using file = await openFile(pathToFileURL(path).href);
			bytes += file.size;
			let text = "";
			for await (const line of file.lines()) text += `${line}\n`;
			const words = text.normalize().toLowerCase().match(WORD) ?? [];
			signatures.set(signatureOf(words), HASHES * at);
			terms.push(mostOften(words));
		}
		return { signatures, terms, bytes };
	},
);

function mostOften(words: readonly string[]): DocumentTerm[] {
	const counts = new Map<string, number>();
	for (const word of words) {
		if (word.length < MIN_TERM_LENGTH || word.length > MAX_TERM_LENGTH || EMPTY.has(word) || /^\d/.test(word)) continue;
		counts.set(word, (counts.get(word) ?? 0) + 1);
	}
	return [...counts]
		.map(([word, count]) => ({ word, count }))
		.sort((a, b) => b.count - a.count || (a.word < b.word ? -1 : 1))
		.slice(0, MAX_TERMS);
}
