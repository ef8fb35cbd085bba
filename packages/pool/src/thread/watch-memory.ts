/** Notifies the node when a thread has passed `pool.recycle.memory`. It measures when a task ends, before the reply is sent. */
import { bareFrame, type Clock, FrameKind, frameKind, NO_CALL, TaskEvent } from "@skein/kernel";
import type { ReplySender } from "./reply-writer.js";
import { usedBytes } from "./task-memory.js";

/** Measuring costs as much as several short calls, so it happens at most once in this many milliseconds. */
const INTERVAL_MS = 1;

export function watchMemory(sender: ReplySender, maxBytes: number, clock: Clock): ReplySender {
	let next = 0;
	const measure = (): void => {
		const now = clock.now();
		if (now < next) return;
		const isFull = usedBytes() > maxBytes;
		next = isFull ? Number.POSITIVE_INFINITY : now + INTERVAL_MS;
		if (isFull) sender.send(bareFrame(FrameKind.started, NO_CALL, TaskEvent.full));
	};
	return {
		send(frame) {
			const kind = frameKind(frame.view, frame.start);
			if (kind === FrameKind.ok || kind === FrameKind.threw || kind === FrameKind.cancelled) measure();
			sender.send(frame);
		},
		flush: () => sender.flush(),
	};
}
