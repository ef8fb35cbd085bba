/** The change hints as they are stored in the table `news`. Every process of the directory parses them, so each string stands only once. */
import type { ChangeHints, ShortResult } from "../sql/exchange.js";

interface PackedHints extends Pick<ChangeHints, "hasWork" | "changed"> {
	readonly functions?: readonly string[];
	/** Three numbers for each result: its index in `changed`, its index in `functions`, and its length. */
	readonly ends?: readonly number[];
	/** All results, one after the other. */
	readonly base64?: string;
}

export function packHints({ hasWork, changed, results = [] }: ChangeHints): string {
	if (changed === "all" || results.length === 0) return JSON.stringify({ hasWork, changed });
	const functions: string[] = [];
	const ends: number[] = [];
	let index = -1;
	for (const [id, name, bytes] of results) {
		// Both lists usually have the same order.
		index = changed[index + 1] === id ? index + 1 : changed.indexOf(id);
		if (!functions.includes(name)) functions.push(name);
		ends.push(index, functions.indexOf(name), bytes.length);
	}
	const base64 = Buffer.concat(results.map(([, , bytes]) => bytes)).toString("base64");
	return JSON.stringify({ hasWork, changed, functions, ends, base64 } satisfies PackedHints);
}

export function unpackHints(text: string): ChangeHints {
	const { hasWork, changed, functions = [], ends = [], base64 = "" } = JSON.parse(text) as PackedHints;
	const { buffer, byteOffset } = Buffer.from(base64, "base64");
	const results: ShortResult[] = [];
	for (let at = 0, position = byteOffset; at < ends.length; at += 3) {
		const bytes = new Uint8Array(buffer, position, ends[at + 2]);
		position += bytes.length;
		results.push([changed[ends[at]!]!, functions[ends[at + 1]!]!, bytes]);
	}
	return { hasWork, changed, results };
}
