/**
 * Searches for a word in files that node-1 offers. The tasks run on any node with free capacity, and read the files of
 * node-1 line by line.
 */
import { distributed, spawnFn } from "skein";
import { openFile } from "skein/files";

export const linesWith = distributed(async (address: string, word: string): Promise<number> => {
	await using file = await openFile(address);
	let found = 0;
	for await (const line of file.lines()) if (line.includes(word)) found += 1;
	return found;
});

const pages = ["ACTORS.md", "FILES.md", "PLACEMENT.md"];
const counts = await Promise.all(pages.map((page) => spawnFn(linesWith, `skein://node-1/docs/${page}`, "node")));
for (const [i, page] of pages.entries()) console.log(`${page}: ${counts[i]! > 0 ? "has" : "has no"} lines with "node"`);
