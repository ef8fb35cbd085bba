/** Warns a program when a function that reads its command line is sent to a node that does not have it. */
import { createRequire } from "node:module";
import type { Hello } from "@skein/kernel";
import type * as Names from "@skein/macros/names";
import type { RegisteredFunction } from "@skein/registry";
import type { ResolvedConfig } from "../config/resolved-config.js";
import { findRunFile } from "../config/run-file.js";

/**
 * Returns a function to call for each call that goes to another node. Undefined if the program has no arguments.
 * @param program the URLs of the files whose statements no thread runs
 */
export function warnOfArguments(
	config: ResolvedConfig,
	program: ReadonlySet<string>,
): ((entry: RegisteredFunction, peer: Hello) => void) | undefined {
	if (config.program !== undefined || process.argv.length <= 2) return undefined;
	const hasOwnNodes = findRunFile("writeSurroundings") !== undefined;
	const ownNodes = new WeakSet<Hello>();
	const checked: boolean[] = [];
	let check: Names.ProgramReadsCheck | undefined;
	return ({ index, id, module, service, isElsewhere }, peer) => {
		if (checked[index] === true || ownNodes.has(peer)) return;
		if (peer.address.startsWith("memory:") || (hasOwnNodes && /^node-\d+$/.test(peer.node.name))) {
			ownNodes.add(peer);
			return;
		}
		checked[index] = true;
		if (module === undefined || service !== undefined || isElsewhere) return;
		try {
			const require = createRequire(import.meta.url);
			check ??= (require("@skein/macros/names") as typeof Names).createProgramReadsCheck([...program]);
			check.arguments(peer.node.name, module, id);
		} catch {
			// A bundle may run without the parser, or without its sources. The call is valid anyway, and the node warns, too.
		}
	};
}
