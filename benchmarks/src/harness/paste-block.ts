/** Replaces the text between two markers of a document with a block. */

/** @throws if the document does not have the markers */
export function pasteBlock(document: string, block: string, name = "bench"): string {
	const [opening, closing] = [`<!-- ${name}:begin -->`, `<!-- ${name}:end -->`];
	const begin = document.indexOf(opening);
	const end = document.indexOf(closing);
	if (begin < 0 || end < begin) throw new Error(`the document needs ${opening} and, after it, ${closing}`);
	return `${document.slice(0, begin + opening.length)}\n\n${block}\n${document.slice(end)}`;
}
