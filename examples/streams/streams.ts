import { distributed, spawnFn, spawnStream } from "skein";
import { openFile } from "skein/files";

/** Yields the lines of a file that contain `word`. */
export const search = distributed(async function* (address: string, word: string): AsyncGenerator<string> {
	await using file = await openFile(address);
	for await (const line of file.lines()) if (line.includes(word)) yield line;
});

export const longest = distributed(async (lines: AsyncIterable<string>): Promise<number> => {
	let length = 0;
	for await (const line of lines) length = Math.max(length, line.length);
	return length;
});

const own = import.meta.url;
for await (const line of spawnStream(search, own, "import")) {
	console.log(line);
	if (line.includes("skein/files")) break; // stops the search, wherever it runs
}
console.log(`the longest line of all has ${await spawnFn(longest, spawnStream(search, own, ""))} characters`);
