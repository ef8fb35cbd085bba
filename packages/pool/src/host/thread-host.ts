/** What a pool needs from the host of its threads, and the host that has only the main thread. `piscina-host.ts` has the one for worker threads. */
import type { Worker } from "node:worker_threads";
import type { ChannelEnds, ChannelOpening, OpenHere, ProgramEnd } from "../channel-messages.js";
import type { RequireGuard } from "../require-guard.js";
import { LocalValues } from "../thread/local-values.js";
import type { ThreadRefusals } from "./thread-refusals.js";

export interface ThreadHostOptions {
	readonly threads: number;
	/** How many tasks may be in flight in one thread. Default: see the pool. */
	readonly tasks?: number | undefined;
	/** The module whose `openWorkerChannel` export returns the thread's id. */
	readonly entry: URL;
	readonly opening: Omit<ChannelOpening, keyof ChannelEnds>;
	/** If given, tasks run in this thread and no other one is started. */
	readonly openHere?: OpenHere | undefined;
	/** It is called before the threads start, and they wait for it. Default: no arguments. */
	readonly programArgs?: (() => ProgramArgs | Promise<ProgramArgs>) | undefined;
	/** If given, tasks can read the input of the process, and their exit code goes here. */
	readonly exitCode?: ProgramEnd["exitCode"] | undefined;
	readonly resourceLimits?: { readonly maxOldGenerationSizeMb?: number; readonly maxYoungGenerationSizeMb?: number };
}

export interface ProgramArgs {
	/** The threads' `process.argv.slice(2)`. */
	readonly args: readonly string[];
	/** True if all modules need the loader, which skips what the arguments ask of the program alone. */
	readonly needsLoader?: boolean;
	readonly commands?: ChannelOpening["commands"];
}

export interface HostedChannel {
	worker: Worker | undefined;
	readonly guard: RequireGuard;
	/** True if the thread is to be terminated. This may be so before `worker` is known. */
	readonly isKilled: boolean;
	/** How many calls without a key the thread has. */
	readonly inFlight: number;
	kill(): void;
	/** What the thread gets. The port is moved to it. */
	readonly ends: ChannelEnds;
	/** Reads what the thread sent before it exited. */
	poll(): void;
}

export interface ThreadHostOwner<L extends HostedChannel> {
	/** They outlast a host that has failed. */
	readonly refusals: ThreadRefusals;
	createChannel(): L;
	/** The thread has ended because of `cause`, and nothing more will come from it. */
	onClosed(channel: L, cause: Error): void;
	/** Another thread should replace this one. */
	onLeaves(channel: L): void;
	/**
	 * A thread cannot be started.
	 * @param hasReplaced true if replaced threads still run tasks or hold state
	 */
	onFailed(cause: Error, hasReplaced?: boolean): void;
}

export interface ThreadHost {
	/**
	 * Starts a thread that replaces the channel's thread, which continues until it is ended. Returns false if too many
	 * replaced threads still run, or the system refuses another thread.
	 * @param isEnding true if the old thread is about to end
	 */
	replace(channel: HostedChannel, isEnding: boolean): boolean;
	/** Calls `kill` when the channel's thread has disposed of its `threadLocal` values and finished its writes, or at once if it has none. */
	retire(channel: HostedChannel, kill: () => void): void;
	/** Ends all threads, after they have disposed of their values. */
	close(): Promise<void>;
}

/**
 * Hosts the only channel of a pool whose tasks run in the main thread, as in tests. Mocks, spies and coverage
 * therefore also work inside tasks.
 */
export function createOwnThread<L extends HostedChannel>(
	{ opening, openHere }: ThreadHostOptions,
	owner: ThreadHostOwner<L>,
): ThreadHost {
	const channel = owner.createChannel();
	const { port } = channel.ends;
	const localValues = new LocalValues();
	const opened = openHere!({ ...opening, ...channel.ends, isOwnThread: true, localValues }).then(
		(close) => {
			// A call without an outcome keeps the process alive. This port must not.
			port.unref();
			return close;
		},
		(cause: Error) => {
			owner.onClosed(channel, cause);
			owner.onFailed(cause);
			return undefined;
		},
	);
	return {
		replace: () => false,
		retire: (_channel, kill) => kill(),
		async close() {
			port.close();
			// The channel may still be opening.
			void opened.then((close) => close?.());
			if (!localValues.isEmpty) await localValues.end();
		},
	};
}
