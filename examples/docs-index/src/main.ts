/** Finds near-duplicates and topics in the documents under `node_modules`, on all nodes. */
import { createHash } from "node:crypto";
import { relative, resolve } from "node:path";
import { currentTask, Runtime } from "skein";
import { fromItems } from "skein/data";
import { findDocuments } from "./documents.js";
import { findDuplicates } from "./find-duplicates.js";
import { findTopics, search } from "./query.js";
import { type Document, readDocument } from "./read-document.js";

const show = (name: string, value: string): void => console.log(`${name.padEnd(22)} ${value}`);
const secondsSince = (start: number): string => `${((performance.now() - start) / 1000).toFixed(2)} s`;

const folder = resolve(process.argv[2] ?? "node_modules");
const paths = findDocuments(folder);
if (paths.length === 0) {
	console.error(`no Markdown or text document under ${folder}`);
	process.exit(1);
}

const index = fromItems(paths).map(async (path) => ({ ...(await readDocument(path)), node: currentTask().node }));
for (const { path, terms } of await index.take(3))
	console.log(`${relative(folder, path)} is about: ${[...terms.keys()].slice(0, 4).join(", ")}`);

console.log(`\nreading ${paths.length} documents under ${folder}`);
const start = performance.now();
const documents = await index.toArray({ progress: true });
const timeOnNodes = secondsSince(start);

const firsts = findDuplicates(documents.map(({ signature }) => signature));
const distinct = documents.filter((_, at) => firsts[at] === at);
console.log();
show("near-duplicates", `${documents.length - distinct.length} documents`);
show("topics", findTopics(distinct, 6).join(", "));
for (const query of ["worker thread", "apache license", "abort signal", "regular expression"]) {
	const found = search(distinct, query, 3).map((path) => relative(folder, path));
	show(`"${query}"`, found.join(", ") || "nothing");
}

console.log();
for (const name of new Set(documents.map(({ node }) => node).sort()))
	show(name, `${documents.filter(({ node }) => node === name).length} documents`);
const { retried } = Runtime.current().metrics();
if (retried > 0) console.log(`${retried} lost calls were retried on other nodes`);
show("index digest", digestOf(documents));
show("wall time, nodes", timeOnNodes);

// For comparison, this thread calls the same function.
const startAlone = performance.now();
const alone: Document[] = [];
for (const path of paths) alone.push(await readDocument(path));
show("wall time, one thread", secondsSince(startAlone));
if (digestOf(alone) !== digestOf(documents)) throw new Error("the nodes built a different index than one thread");

function digestOf(all: readonly Document[]): string {
	const hash = createHash("sha256");
	for (const { signature, terms } of all) hash.update(signature).update([...terms].join());
	return hash.digest("hex").slice(0, 16);
}
