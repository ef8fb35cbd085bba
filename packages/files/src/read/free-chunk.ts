/**
 * Frees ranges as soon as they are read. They wait in the read-ahead until they are in the old generation, where V8
 * would let 64 MiB of them pile up in each thread.
 */
import { MessageChannel, type MessagePort } from "node:worker_threads";

const unshared = new WeakSet<ArrayBufferLike>();
let closedPort: MessagePort | undefined;

/** Declares that only the reader of this chunk has its memory. */
export const markUnshared = ({ buffer }: Uint8Array): void => void unshared.add(buffer);

/** Empties all views of the chunk's memory. It does nothing if a cache or a source may share that. */
export function freeChunk(chunk: Uint8Array): void {
	const buffer = chunk.buffer as ArrayBuffer & { transfer?(length: number): ArrayBuffer };
	if (!unshared.delete(buffer)) return;
	if (buffer.transfer !== undefined) return void buffer.transfer(0);
	// Node 20 lacks that method. A closed port drops what is transferred to it.
	if (closedPort === undefined) {
		closedPort = new MessageChannel().port1;
		closedPort.close();
	}
	closedPort.postMessage(undefined, [buffer]);
}
