/** Queries an index: which documents are about some words, and what most documents are about. */
import { type Document, mostFrequent } from "./read-document.js";

/** Returns the paths of the documents in which all the words are frequent, best first. */
export function search(documents: readonly Document[], query: string, limit: number): string[] {
	const words = query.toLowerCase().split(/\s+/);
	const score = ({ terms }: Document): number => words.reduce((sum, word) => sum + Math.log1p(terms.get(word)!), 0);
	return documents
		.filter(({ terms }) => words.every((word) => terms.has(word)))
		.sort((a, b) => score(b) - score(a))
		.slice(0, limit)
		.map(({ path }) => path);
}

const KEYWORDS_PER_DOCUMENT = 5;

/** Returns the words that most often distinguish a document from the others (tf-idf). */
export function findTopics(documents: readonly Document[], limit: number): string[] {
	const spread = mostFrequent(documents.flatMap(({ terms }) => [...terms.keys()]));
	const keywords = documents.flatMap(({ terms }) =>
		[...terms]
			.map(([word, count]) => ({ word, weight: Math.log1p(count) * Math.log(documents.length / spread.get(word)!) }))
			.sort((a, b) => b.weight - a.weight)
			.slice(0, KEYWORDS_PER_DOCUMENT)
			.map(({ word }) => word),
	);
	return [...mostFrequent(keywords, limit)].map(([word, count]) => `${word} (${count})`);
}
