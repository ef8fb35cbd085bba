/** What `Tasks` gets from the channel, the service or the direct path whose calls it runs. */
import type { Clock, DistributedOptions, StreamWindow } from "@skein/kernel";
import type { CallerTable } from "../ring/caller-table.js";
import type { LocalValues } from "./local-values.js";
import type { ReplyHold } from "./reply-hold.js";
import type { ReplySender } from "./reply-writer.js";

export interface TasksOptions {
	/** The name of the node. */
	readonly node: string;
	/** Identifies the thread. Absent for the tasks of services. */
	readonly origin?: number;
	/** @internal */
	readonly callers?: CallerTable | undefined;
	readonly streams: StreamWindow;
	readonly clock: Clock;
	readonly sender: ReplySender;
	readonly hold: ReplyHold;
	/** The owner of the tasks, if they do not run in a worker thread of a node. */
	readonly owner?: unknown;
	/**
	 * Whether the functions ask for their task only before their first await. Then nothing follows them across their
	 * awaits, which would slow down all promises of the process under `--no-async-context-frame`.
	 */
	readonly asksAtOnce?: boolean | undefined;
	/** Whether other nodes run tasks in this thread, too, as in tests. */
	readonly isOwnThread?: boolean;
	readonly localValues?: LocalValues | undefined;
	/** How many tasks may be in flight. Undefined if any number may. */
	readonly tasks?: number | undefined;
	/** The options of functions from the configuration. */
	readonly functions?: Readonly<Record<string, DistributedOptions>>;
	readonly isDirect?: boolean;
	/** Called when the number of abandoned tasks changes: their calls have settled, but their functions still run. */
	readonly onLeft?: (change: 1 | -1) => void;
}

/** A direct call whose arguments need no copy, and so no frame. */
export interface PlainCall {
	readonly args: unknown[];
	readonly origin: number;
	readonly sequence: number;
	readonly remaining: number;
}
