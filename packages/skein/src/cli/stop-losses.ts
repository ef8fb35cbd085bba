/** Decides whether a command that hosts actors has lost data while it stopped. */
import type { Runtime } from "@skein/runtime";

/**
 * Call it when the node begins to stop, and its result after `shutdown`. That returns true if messages or states were lost.
 * @param log gets the line about dropped messages. The runtime has warned of the other losses
 */
export function watchLosses(runtime: Runtime, node: string, log: (message: string) => void): () => boolean {
	const { deadLetters } = runtime;
	return () => {
		const dropped = runtime.deadLetters - deadLetters;
		if (dropped > 0) log(describeDropped(node, dropped));
		return runtime.hasLostData || dropped > 0;
	};
}

const describeDropped = (node: string, count: number): string =>
	`skein: node ${node} dropped ${count} ${count === 1 ? "message" : "messages"} to actors while it was shutting down, and exits with 1. If their mailbox was full, raise its limit. Otherwise give the node a longer --grace, and keep another node running for the receivers`;
