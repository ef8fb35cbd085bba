/**
 * Runs the worker threads with piscina, and replaces those that end. It knows nothing about calls.
 *
 * Piscina starts a thread and gives it one short task, "open your channel", together with a port. After that the channel
 * talks to the thread directly, and piscina sees an idle thread, so the thread never keeps the process alive.
 *
 * H1  every thread has exactly one channel. `onClosed` is called once for each channel, after its last message.
 * H2  if a thread fails to start several times in a row, the last cause is reported. If no other is left, not even a
 *     replaced one, the owner closes the host.
 * H3  besides the `threads` that take calls, there are at most twice as many that only finish the calls that they run, or
 *     hold state. As many again may be about to end, or may be held by native code.
 * H4  otherwise the missing thread is started again with exponential backoff.
 */
import type { Worker } from "node:worker_threads";
import {
	allowThreadOutput,
	backoff,
	endThreads,
	errorMessage,
	platform,
	realClock,
	wait,
	warnOnce,
} from "@skein/kernel";
import type { Piscina } from "piscina";
import { connectHostPort } from "../bun-port.js";
import { type ChannelOpening, LEAVES } from "../channel-messages.js";
import { serveInput } from "./serve-input.js";
import { createThreadStarter } from "./start-piscina.js";
import { ThreadDisposal } from "./thread-disposal.js";
import type { HostedChannel, ProgramArgs, ThreadHost, ThreadHostOptions, ThreadHostOwner } from "./thread-host.js";
import { MAX_START_DELAY_MS } from "./thread-refusals.js";
import { describeProcess } from "./worker-options.js";

/** How long `close` waits for terminated threads. Native code may hold one for any time. */
const CLOSE_TIMEOUT_MS = 2_000;
/** After this many failed starts in a row, the next ones are delayed. */
const MAX_QUICK_STARTS = 3;
const MIN_DELAY_MS = 1_000;

const outputLocks = new Int32Array(new SharedArrayBuffer(8));

export function createThreadHost<L extends HostedChannel>(
	options: ThreadHostOptions,
	owner: ThreadHostOwner<L>,
): ThreadHost {
	const args = options.programArgs?.() ?? { args: [] };
	if (!(args instanceof Promise)) return startThreads(options, owner, args);
	// Until then the pool has no channels, and queues its calls.
	let host: ThreadHost | undefined;
	let isClosed = false;
	args
		.then((known) => {
			if (!isClosed) host = startThreads(options, owner, known);
		})
		.catch(owner.onFailed);
	return {
		replace: (channel, isEnding) => host!.replace(channel, isEnding),
		retire: (channel, kill) => host!.retire(channel, kill),
		async close() {
			isClosed = true;
			await host?.close();
		},
	};
}

const exitError = (code: number | string): Error => new Error(`the thread exited with code ${code}`);

function startThreads<L extends HostedChannel>(
	options: ThreadHostOptions,
	owner: ThreadHostOwner<L>,
	{ args, needsLoader, commands }: ProgramArgs,
): ThreadHost {
	const loader = needsLoader === true ? { loaderActive: true, built: undefined } : {};
	const startThread = createThreadStarter(options, args);
	/** One for each thread. */
	const running = new Set<Piscina>();
	let closing = false;
	/** Channels whose threads were already replaced. */
	const replaced = new Set<HostedChannel>();
	const disposals = new Map<HostedChannel, ThreadDisposal>();

	/** @param failures how many starts of this thread have failed in a row */
	const start = (failures: number): void => {
		if (closing) return;
		const piscina = owner.refusals.attempt(startThread);
		// At the first start, the owner does not have this host yet.
		if (piscina instanceof Error) queueMicrotask(() => restart(failures + 1, piscina));
		else openWorkerChannel(piscina, failures);
	};

	const restart = (failures: number, cause: Error): void => {
		if (failures < MAX_QUICK_STARTS) start(failures);
		else if (!closing) restartLater(failures, cause);
	};

	const restartLater = (failures: number, cause: Error): void => {
		owner.onFailed(
			cause,
			[...replaced].some(({ isKilled }) => !isKilled),
		);
		if (closing) return;
		const message = `this node runs with fewer threads until another one can start: ${cause.message}`;
		// The first time, the other threads may be about to fail, too, and then the calls report the cause.
		if (failures > MAX_QUICK_STARTS) warnOnce(message, "SKEIN_TASK_LOST");
		realClock.schedule(backoff(failures - MAX_QUICK_STARTS, MIN_DELAY_MS, MAX_START_DELAY_MS), () => start(failures));
	};

	/** A killed thread that has no replacement gets one when it exits, but native code may prevent that for any time. */
	const replaceIfHeld = (channel: HostedChannel): void => {
		if (!channel.isKilled || !disposals.has(channel) || replaced.has(channel)) return;
		replaced.add(channel);
		start(0);
	};

	const openWorkerChannel = (piscina: Piscina, failures: number): void => {
		running.add(piscina);
		piscina.once("workerDestroy", () => running.delete(piscina));
		let lastError: Error | undefined;
		// Piscina reports here when its thread dies after the task.
		piscina.on("error", (error: Error) => {
			lastError = error;
		});
		const channel = owner.createChannel();
		const disposal = new ThreadDisposal(channel, options.exitCode);
		disposals.set(channel, disposal);
		// This comes second, so that at the exit of the process a thread disposes of its values before it is stopped.
		channel.guard.open();
		const releaseOutput = allowThreadOutput();
		// A call may end the thread before piscina has read its response. That is no failure to start.
		const isOpen = new Int32Array(new SharedArrayBuffer(4));
		const ended = (cause: Error): void => {
			owner.refusals.onExit();
			releaseOutput();
			disposal.close();
			disposals.delete(channel);
			channel.guard.close();
			channel.poll();
			owner.onClosed(channel, cause);
			if (!replaced.delete(channel)) restart(Atomics.load(isOpen, 0) === 1 ? 0 : failures + 1, cause);
		};
		const surroundings = describeProcess();
		const { exitCode } = options;
		const program = exitCode === undefined ? undefined : { exitCode, input: serveInput() };
		const opening: ChannelOpening = {
			program,
			...options.opening,
			...loader,
			commands,
			...channel.ends,
			surroundings,
			outputLocks,
			disposal: disposal.end,
		};
		const transferList = [opening.port, disposal.end.port, ...(program === undefined ? [] : [program.input])];
		// Piscina takes a list, but derives its type from the wrong overload of `postMessage`.
		piscina.run({ ...opening, isOpen }, { transferList: transferList as never }).then(
			(threadId: number) => {
				const [worker] = piscina.threads;
				if (worker?.threadId === threadId) watch(worker, channel, ended);
				else ended(lastError ?? new Error(`thread ${threadId} exited immediately after starting`));
			},
			(error: Error) => {
				const code = /^worker exited with code: (\d+)$/.exec(errorMessage(error))?.[1];
				ended(code === undefined ? error : exitError(code));
			},
		);
	};

	const watch = (worker: Worker, channel: L, ended: (cause: Error) => void): void => {
		channel.worker = worker;
		connectHostPort(channel.ends, worker);
		if (channel.isKilled) channel.kill();
		worker.on("message", (message: unknown) => {
			if (message === LEAVES) owner.onLeaves(channel);
		});
		let cause: Error | undefined;
		worker.once("error", (error: Error) => {
			cause = error;
		});
		worker.once("exit", (code: number) => ended(cause ?? exitError(code)));
	};

	for (let i = 0; i < options.threads; i += 1) start(0);

	return {
		replace(channel, isEnding) {
			if (closing || replaced.size >= (isEnding ? 4 : 2) * options.threads) return false;
			const piscina = owner.refusals.attempt(startThread);
			if (piscina instanceof Error) {
				warnOnce(`this node cannot replace a worker thread yet: ${piscina.message}`, "SKEIN_TASK_LOST");
				if (isEnding) realClock.schedule(MIN_DELAY_MS, () => replaceIfHeld(channel));
				return false;
			}
			replaced.add(channel);
			openWorkerChannel(piscina, 0);
			return true;
		},
		retire(channel, kill) {
			const disposal = disposals.get(channel);
			if (disposal?.needsTime === true) void disposal.finish().then(kill);
			else kill();
		},
		async close() {
			closing = true;
			// Tasks that still run are cut off together with their writes. They may also block the thread.
			const holding = [...disposals].filter(
				([channel, { needsTime, hasValues }]) => (channel.inFlight === 0 ? needsTime : hasValues) && !channel.isKilled,
			);
			if (holding.length > 0) await Promise.all(holding.map(([, disposal]) => disposal.finish()));
			await Promise.all([...disposals.keys()].map(({ guard }) => new Promise<void>((resolve) => guard.stop(resolve))));
			// Bun 1.3 crashes when a thread is terminated. Idle threads do not keep the process alive.
			if (platform.isBun) return;
			const destroy = (): Promise<unknown> => Promise.all([...running].map((piscina) => piscina.destroy()));
			await Promise.race([endThreads(destroy), wait(realClock, CLOSE_TIMEOUT_MS)]);
		},
	};
}
