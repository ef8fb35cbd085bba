// Tables in the docs are for look-up. An explanation belongs in a paragraph below its table.
import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";

const DOCS = new URL("../../docs/", import.meta.url);
const MAX_CELL_WORDS = 40;

/** A code span counts as one word. */
const countWords = (cell: string): number => cell.replace(/`[^`]*`/g, "code").match(/\S+/g)?.length ?? 0;

it(`no table cell in the docs has more than ${MAX_CELL_WORDS} words`, () => {
	const pages = readdirSync(DOCS).filter((name) => name.endsWith(".md"));
	const tooLong = pages.flatMap((page) =>
		(readFileSync(new URL(page, DOCS), "utf8").match(/^\|.*/gm) ?? [])
			.flatMap((row) => row.split(/(?<!\\)\|/))
			.filter((cell) => countWords(cell) > MAX_CELL_WORDS)
			.map((cell) => `${page}:${cell}`),
	);
	expect(tooLong).toEqual([]);
});
