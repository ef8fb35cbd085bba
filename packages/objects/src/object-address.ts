/** An object's address, which is sent in place of its value, and its description for diagnostics. */

import { isMainThread, threadId } from "node:worker_threads";
import { SkeinError } from "@skein/kernel";

export interface ObjectAddress {
	readonly id: string;
	/** The name of the node that has the object for its owner. */
	readonly node: string;
	/** Names the call whose result the object is. */
	readonly of?: string;
	/** The name of the node of whoever owns the object, if that is another one. It helps nodes that cannot reach `node`. */
	readonly owner?: string | undefined;
}

export const objectGone = ({ id, node, of }: ObjectAddress, cause?: unknown): SkeinError => {
	const what =
		of === undefined ? `the shared object ${id} of node ${node}` : `the result of ${of}, kept on node ${node},`;
	const message = `${what} was freed, or its owner or its node is gone`;
	return new SkeinError("SKEIN_OBJECT_GONE", message, { details: { object: id, node }, cause });
};

/** Who refers to an object. */
export interface ObjectOwner {
	/** The name of the node of its program. */
	readonly node: string;
	/** The worker thread, if a task keeps the object. */
	readonly thread?: number;
}

/** An object as diagnostics show it. */
export interface ObjectView {
	readonly id: string;
	/** The call whose result it is. Absent if it was shared. */
	readonly of?: string;
	readonly byteLength: number;
	readonly in: "memory" | "disk";
	readonly owner: ObjectOwner;
	/** The names of the other nodes that have copies. */
	readonly copies: readonly string[];
}

/** Describes the thread that calls this. */
export const ownerAt = (node: string): ObjectOwner => (isMainThread ? { node } : { node, thread: threadId });
