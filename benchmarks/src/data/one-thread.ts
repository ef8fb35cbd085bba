/** Sums the orders on one thread, with `readline` or udsv: `node one-thread.js FILE`. */
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import { inferSchema, initParser, type Parser } from "udsv";
import { keyOf, type Order, printOutcome } from "./orders.js";

const file = process.argv[2]!;
const sums = new Map<string, number>();

function add(order: Order): void {
	const key = keyOf(order);
	sums.set(key, (sums.get(key) ?? 0) + Number(order.cents));
}

if (file.endsWith(".csv")) {
	let parser: Parser | undefined;
	for await (const text of createReadStream(file, "utf8")) {
		parser ??= initParser(inferSchema(text));
		parser.chunk<Record<string, string>>(text, parser.stringObjs, (row) => add(row as unknown as Order));
	}
	parser?.end();
} else {
	for await (const line of createInterface({ input: createReadStream(file) })) add(JSON.parse(line));
}
printOutcome([...sums.values()]);
