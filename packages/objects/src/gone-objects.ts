/** Lets the main thread notify the worker threads that an object was evicted from the node's memory, so that they release it too. */
import { BroadcastChannel } from "node:worker_threads";
import { collectGarbage } from "./collect-garbage.js";

const NAME = "skein.objects";

interface GoneObject {
	readonly id: string;
	/** The memory that it had here. */
	readonly byteLength: number;
}

let channel: BroadcastChannel | undefined;

/** The channel keeps no process and no thread alive. */
function open(): BroadcastChannel {
	const opened = new BroadcastChannel(NAME);
	opened.unref();
	return opened;
}

/** @param isHere whether this thread has used the memory */
export function notifyThreads(gone: GoneObject, isHere: boolean): void {
	channel ??= open();
	channel.postMessage(gone);
	if (isHere) collectGarbage(gone.byteLength);
}

/** Must be called in each thread that has objects. `drop` returns whether its memory must be collected now. */
export function onObjectGone(drop: (id: string) => boolean): void {
	open().onmessage = (event) => {
		const { id, byteLength } = (event as { data: GoneObject }).data;
		if (drop(id)) collectGarbage(byteLength);
	};
}
