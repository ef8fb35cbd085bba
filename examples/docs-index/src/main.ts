/**
 * Finds near-duplicates and topics of all documents under `node_modules`, on all nodes that there are, and prints them.
 */
import { relative, resolve } from "node:path";
import { Runtime } from "skein";
import { buildOnNodes, buildOnThisThread, digestOf, type NodeShare, startNodes } from "./build-index.js";
import { findDocuments } from "./documents.js";
import { createProgress } from "./progress.js";
import { answer, findTopics } from "./query.js";

const folder = resolve(process.argv[2] ?? "node_modules");
const QUERIES = ["worker thread", "apache license", "abort signal", "regular expression"];
/** The time at which the nodes were started. If no nodes were started for this program, its own start counts. */
const began = Number(process.env.NODES_STARTED_AT ?? performance.timeOrigin);

const documents = findDocuments(folder);
if (documents.length === 0) {
	console.error(`no Markdown or text document under ${folder}`);
	process.exit(1);
}
await startNodes();
const startup = Date.now() - began;
console.log(`reading ${number(documents.length)} documents under ${folder}`);
const index = await buildOnNodes(documents, createProgress());
const alone = await buildOnThisThread(documents);

const rows: [string, string][] = [
	["documents", number(documents.length)],
	["bytes", number(index.bytes)],
	["near-duplicates", `${number(index.duplicates.filter((first, document) => first !== document).length)} documents`],
	[
		"topics",
		findTopics(index, 6)
			.map(({ word, documents: count }) => `${word} (${count})`)
			.join(", "),
	],
	...[...index.shares]
		.sort(([a], [b]) => (a < b ? -1 : 1))
		.map(([name, share]): [string, string] => [name, shareText(share)]),
	["start of the nodes", seconds(startup)],
	["wall time, nodes", seconds(index.milliseconds)],
	[
		"wall time, one thread",
		`${seconds(alone.milliseconds)}, ${(alone.milliseconds / index.milliseconds).toFixed(1)} times as long`,
	],
	["index digest", digestOf(index)],
];
const width = Math.max(...rows.map(([name]) => name.length));
console.log();
for (const [name, value] of rows) console.log(`${name.padEnd(width)}  ${value}`);
if (digestOf(index) !== digestOf(alone)) {
	console.error(`the nodes built another index than one thread: ${digestOf(alone)}`);
	process.exitCode = 1;
}
console.log();
for (const query of QUERIES) {
	const found = answer(index, query, 3).map((document) => relative(folder, documents[document]!.path));
	console.log(`"${query}": ${found.length === 0 ? "nothing" : found.join(", ")}`);
}
const { retried } = Runtime.current().metrics();
if (retried > 0) console.log(`\n${retried} lost calls were retried on other nodes`);
await Runtime.current().shutdown();

function seconds(milliseconds: number): string {
	return `${(milliseconds / 1000).toFixed(2)} s`;
}

function number(value: number): string {
	return value.toLocaleString("en-US");
}

function shareText({ tasks, bytes }: NodeShare): string {
	return `${number(tasks)} tasks, ${number(bytes)} bytes`;
}
