/**
 * A search engine without a centre. The nodes index the Markdown files of a directory, each one a part of them. Then
 * they rank the files for a query. Three nodes rank each part, and what most of them say counts.
 *
 * `npx skein run examples/search/search.ts --nodes 5 -- node_modules "event loop"`
 */
import { distributed } from "skein";
import { defineJob, diffuse } from "skein/mesh";
import { type Document, readDocuments } from "./documents.js";

/** What the nodes know of some of the files. */
interface Part {
	/** The path and the number of words of each file. */
	readonly files: readonly (readonly [path: string, length: number])[];
	/** In which of the files each word occurs, and how often. */
	readonly words: ReadonlyMap<string, readonly (readonly [file: number, times: number])[]>;
}

/** What a node must know to rank its part. */
interface Question {
	readonly part: Part;
	/** The words, and how much each of them counts. Rare words count more. */
	readonly weights: readonly (readonly [word: string, weight: number])[];
	readonly averageLength: number;
}

interface Hit {
	readonly path: string;
	readonly score: number;
}

const SHOWN = 5;
const wordsIn = (text: string): string[] =>
	text
		.normalize()
		.toLowerCase()
		.match(/[\p{L}\p{N}]+/gu) ?? [];

export const indexDocuments = distributed((documents: readonly Document[]): Part[] => {
	const words = new Map<string, [file: number, times: number][]>();
	const files = documents.map(({ path, text }, file): [string, number] => {
		const found = wordsIn(text);
		for (const word of found) {
			const places = words.get(word) ?? [];
			const last = places.at(-1);
			if (last?.[0] === file) last[1] += 1;
			else places.push([file, 1]);
			words.set(word, places);
		}
		return [path, found.length];
	});
	return [{ files, words }];
});
export const joinParts = distributed((one: Part[], other: Part[]): Part[] => [...one, ...other]);

/** Okapi BM25: a word counts less with each further time that it occurs, and less in a long file. */
export const rank = distributed(({ part, weights, averageLength }: Question): Hit[] => {
	const scores = part.files.map(() => 0);
	for (const [word, weight] of weights) {
		for (const [file, times] of part.words.get(word) ?? []) {
			const length = part.files[file]![1] / averageLength;
			scores[file]! += (weight * times * 2.2) / (times + 1.2 * (0.25 + 0.75 * length));
		}
	}
	return best(part.files.map(([path], file) => ({ path, score: scores[file]! })).filter(({ score }) => score > 0));
});
export const bestOfBoth = distributed((one: Hit[], other: Hit[]): Hit[] => best([...one, ...other]));

const best = (hits: Hit[]): Hit[] =>
	hits.sort((a, b) => b.score - a.score || (a.path < b.path ? -1 : 1)).slice(0, SHOWN);

const indexing = defineJob({ split: readDocuments, work: indexDocuments, merge: joinParts });
const search = defineJob({ split: (questions: Question[]) => questions, work: rank, merge: bestOfBoth });

const [folder = "node_modules", query = "event loop"] = process.argv.slice(2);
const parts = await diffuse(indexing, folder);
const files = parts.flatMap((part) => part.files);
const averageLength = files.reduce((sum, [, length]) => sum + length, 0) / files.length;
const weights = [...new Set(wordsIn(query))].map((word) => {
	const having = parts.reduce((sum, part) => sum + (part.words.get(word)?.length ?? 0), 0);
	return [word, Math.log(1 + (files.length - having + 0.5) / (having + 0.5))] as const;
});
const hits = await diffuse(
	search,
	parts.map((part) => ({ part, weights, averageLength })),
	{ replicas: 3 },
);
console.log(`${files.length} files in ${parts.length} parts; the best for "${query}":`);
for (const { path, score } of hits) console.log(`${score.toFixed(2).padStart(6)}  ${path}`);
