/** A node's own log messages. The sender need not know whether the node keeps a log: if it does not, there is no subscriber. */
import { channel, subscribe, unsubscribe } from "node:diagnostics_channel";
import type { LogLevel } from "@skein/kernel";

export interface NodeLogLine {
	/** The node's name. Each node of a process has its own log. */
	readonly node: string;
	readonly level: LogLevel;
	readonly message: string;
}

const NAME = "skein.said";
const logChannel = channel(NAME);

export const writeNodeLog = (line: NodeLogLine): void => logChannel.publish(line);

/** @returns a function that unsubscribes */
export function subscribeToNodeLog(node: string, onLine: (line: NodeLogLine) => void): () => void {
	const listener = (message: unknown): void => {
		const line = message as NodeLogLine;
		if (line.node === node) onLine(line);
	};
	subscribe(NAME, listener);
	return () => void unsubscribe(NAME, listener);
}
