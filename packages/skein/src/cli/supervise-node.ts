/** Starts one local node process, restarts it when it crashes, and stops it. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { backoff, realClock, type Timer, untilAborted } from "@skein/kernel";
import { UsageError } from "./parse-flags.js";
import { LOCAL_GRACE_MS } from "./stop-requested.js";
import { stopChild } from "./stop-signal.js";
import { printError } from "./terminal.js";

/** A crashed node is restarted with exponential backoff. */
const MIN_BACKOFF_MS = 100;
const MAX_BACKOFF_MS = 10_000;
/** The backoff is reset when a process has run for this long. */
const STABLE_AFTER_MS = 60_000;

/** A node process that is restarted when it crashes. The reason is printed, and the new process has the same address. */
export interface SupervisedNode {
	/** The address where it listens, also after a restart. */
	readonly address: string;
	/** The id of the present process. Undefined if it could not be started. */
	readonly pid: number | undefined;
	stop(): Promise<void>;
}

/**
 * @param launch starts a process that listens at the address, or, the first time, at an address of its choice; when it
 * is ready it sends that address
 * @param abort ends the wait until it is ready, and leaves its address empty
 * @throws UsageError if it ends before it is ready the first time
 */
export async function superviseNode(
	name: string,
	launch: (address?: string) => ChildProcess,
	abort: AbortSignal | undefined,
	clock = realClock,
): Promise<SupervisedNode> {
	let child = launch();
	let isStopping = false;
	let next: Timer | undefined;
	let crashes = 0;
	const [address, ended] = await Promise.race([
		once(child, "message").then(([message]) => [(message as { ready: string }).ready, ""] as const),
		once(child, "exit").then(([code, signal]) => ["", causeOf(code, signal)] as const),
		...(abort === undefined ? [] : [untilAborted(abort).then(() => ["", ""] as const)]),
	]);
	if (ended !== "") throw new UsageError(`${name} did not start: it ${ended}`);

	const restart = (cause: string, uptime = 0): void => {
		if (isStopping) return;
		crashes = uptime > STABLE_AFTER_MS ? 1 : crashes + 1;
		printError(`skein: ${name} ${cause}; restarting it`);
		next = clock.schedule(backoff(crashes - 1, MIN_BACKOFF_MS, MAX_BACKOFF_MS), () => {
			const fail = (error: unknown): void => restart(`did not start (${(error as Error).message})`);
			try {
				child = launch(address);
			} catch (error) {
				return fail(error);
			}
			// Node.js throws some errors, such as ENOMEM, and emits others, such as EAGAIN, in place of "exit".
			if (child.pid === undefined) child.once("error", fail);
			else watch();
		});
	};
	const watch = (): void => {
		const since = clock.now();
		child.once("exit", (code: number | null, signal: NodeJS.Signals | null) => {
			// With exit code 0, the process was stopped on purpose.
			if (code !== 0) restart(causeOf(code, signal), clock.now() - since);
		});
	};
	watch();
	return {
		address,
		get pid() {
			return child.pid;
		},
		stop: async () => {
			isStopping = true;
			next?.cancel();
			await end(name, child);
		},
	};
}

const causeOf = (code: number | null, signal: NodeJS.Signals | null): string =>
	signal === null ? `exited with code ${code}` : `was killed by ${signal}`;

/** For a node whose threads have values to dispose of, or profiles to write. It covers their own timeout, after which they warn. */
const DISPOSAL_MS = 8_000;

/** Asks the process to end, and kills it if it does not. */
async function end(name: string, child: ChildProcess): Promise<void> {
	if (child.exitCode !== null || child.signalCode !== null) return;
	const exited = once(child, "exit");
	stopChild(child);
	let loss: string | undefined = "does not respond, so it cannot dispose of its threadLocal values";
	let isKilled = false;
	const kill = (): void => {
		isKilled = true;
		if (loss !== undefined) printError(`skein: killing a node that ${loss}: ${name}`);
		child.kill("SIGKILL");
	};
	let insist = realClock.schedule(LOCAL_GRACE_MS, kill);
	child.on("message", ({ needsTime, grace = 0 }: { needsTime?: boolean; grace?: number }) => {
		if (needsTime === false) loss = undefined;
		if (needsTime !== true || child.exitCode !== null || child.signalCode !== null) return;
		loss = "has not finished disposing of its threadLocal values or writing its files";
		insist.cancel();
		insist = realClock.schedule(grace + DISPOSAL_MS, kill);
	});
	const [, signal] = await exited;
	insist.cancel();
	// A node that exits has reported its own losses. SIGTERM ends only one that is still starting.
	if (signal !== null && signal !== "SIGTERM" && !isKilled)
		printError(`skein: ${name} was killed by ${signal} while it was stopping, so what it had not saved is lost`);
}
