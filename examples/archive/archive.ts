// Packs the files of a directory with gzip on any node that has time for it. gzip is not a JavaScript program. It gets
// its input and gives its output as streams.
// `npx skein run examples/archive/archive.ts --nodes 3 -- docs`
import { createReadStream, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { spawnProcess } from "skein/process";
import { Semaphore } from "skein/sync";

const folder = process.argv[2] ?? ".";
const files = readdirSync(folder).filter((file) => statSync(join(folder, file)).isFile());
if (files.length === 0) throw new Error(`${folder} has no files`);
/** Without a limit, a large directory would use up the file descriptors. */
const permits = new Semaphore(32);

async function pack(file: string): Promise<{ before: number; after: number; node: string }> {
	using _permit = await permits.acquire();
	const run = spawnProcess("gzip", ["-9"], { stdin: createReadStream(join(folder, file)), timeout: "1h" });
	let after = 0;
	for await (const piece of run.stdout) after += piece.length;
	const { code, signal } = await run;
	if (code !== 0) throw new Error(`gzip ended with ${signal ?? code} for ${file}`);
	return { before: statSync(join(folder, file)).size, after, node: run.node! };
}

const packed = await Promise.all(files.map(pack));
const sum = (of: "before" | "after"): number => packed.reduce((total, one) => total + one[of], 0);
const percent = Math.round((100 * sum("after")) / sum("before"));
const nodes = new Set(packed.map(({ node }) => node));
console.log(`${files.length} files packed to ${percent} % on ${nodes.size} node(s)`);
