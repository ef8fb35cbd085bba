/** What the end of a channel and the caller of its thread need from each other. */
import type { Frame } from "@skein/kernel";
import type { ChannelOpening } from "../channel-messages.js";
import type { FrameSender } from "../frame-sender.js";
import type { BusyFlag } from "../ring/busy-flag.js";
import { CallSlots } from "../ring/call-slots.js";
import { DirectInbox } from "./direct-inbox.js";
import type { DirectTasks } from "./direct-tasks.js";

export interface ChannelServer {
	/** Sends a frame of a nested call to the node. */
	send(frame: Frame): void;
	/** From now on `hook` is called before a task sends a frame to the node. It replaces an earlier one. */
	beforeReplies?(hook: () => void): void;
	readonly busy: BusyFlag;
	/** Absent if no nested call may stay in the thread. */
	readonly spawns?: SpawnPort | undefined;
	/** Absent if all calls of tasks go through the node. */
	readonly direct?: DirectPort | undefined;
}

/** For the calls that bypass the node. */
export interface DirectPort {
	readonly tasks: DirectTasks;
	readonly inbox: DirectInbox;
	/** Wakes the node for what was sent to it, before the turn is over. */
	readonly flush: () => void;
}

export function openDirectPort(tasks: DirectTasks, busy: BusyFlag, sender: FrameSender): DirectPort {
	// A message may block the thread.
	const flush = (): void => void sender.flush();
	return { tasks, inbox: new DirectInbox(tasks, busy, flush), flush };
}

export interface NestedCalls {
	/** Called with each reply to a nested call. */
	onReply(frame: Frame): void;
}

/** For the nested calls that stay in a thread. */
export interface SpawnPort {
	readonly slots: CallSlots;
	readonly isOwnThread: boolean;
	readonly sender: Pick<FrameSender, "send" | "nudge" | "blocked">;
	/** Handles the aborts and replies that have arrived. */
	poll(): void;
}

/** Returns undefined with `pool.tasks`, because only the node counts tasks. */
export const openSpawnPort = (
	{ slots, tasks, isOwnThread = false }: ChannelOpening,
	sender: FrameSender,
	poll: () => void,
): SpawnPort | undefined =>
	slots === undefined || tasks !== undefined ? undefined : { slots: new CallSlots(slots), isOwnThread, sender, poll };
