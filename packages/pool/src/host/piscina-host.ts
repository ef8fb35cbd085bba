/**
 * Runs the worker threads with piscina, which manages their number, their limits and their replacement. It knows
 * nothing about calls.
 *
 * Piscina starts a thread and gives it one short task, "open your channel", together with a port. After that the channel
 * talks to the thread directly, and piscina sees an idle thread, so the thread never keeps the process alive. Piscina
 * replaces a thread that ends, and the new thread gets a new channel.
 *
 * H1  every thread has exactly one channel. `onClosed` is called once for each channel, after its last message.
 * H2  if several threads in a row die before they have opened a channel, no more are started, and the last cause is
 *     reported.
 * H3  besides the `threads` that take calls, there are at most twice as many that only finish the calls that they run, or
 *     hold state. As many again may be about to end, or may be held by native code.
 */
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import type { Worker } from "node:worker_threads";
import {
	allowThreadOutput,
	endThreads,
	errorMessage,
	findCompileCache,
	platform,
	realClock,
	wait,
} from "@skein/kernel";
import type { Piscina } from "piscina";
import { connectHostPort, deliverToHostPort } from "../bun-port.js";
import { type ChannelOpening, LEAVES } from "../channel-messages.js";
import { serveInput } from "./serve-input.js";
import { ThreadDisposal } from "./thread-disposal.js";
import type { HostedChannel, ProgramArgs, ThreadHost, ThreadHostOptions, ThreadHostOwner } from "./thread-host.js";
import { describeProcess, withWorkerOptions } from "./worker-options.js";

/** How long `close` waits for terminated threads. Native code may hold one for any time. */
const CLOSE_TIMEOUT_MS = 2_000;

/** Piscina shows this property of a task to the load balancer. */
const QUEUE_OPTIONS = Symbol.for("Piscina.queueOptions");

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
		get threads() {
			return host?.threads ?? 0;
		},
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
	const opened = new WeakSet<Worker>();
	const openedIds = new Set<number>();
	let failures = 0;
	let lastError: Error | undefined;
	let closing = false;
	/** Channels whose threads were already replaced. */
	const replaced = new Set<HostedChannel>();
	const disposals = new Map<HostedChannel, ThreadDisposal>();
	/** The tasks of piscina that wait for a thread. */
	const queued = new Set<AbortController>();
	const piscina = startPiscina(args, {
		filename: fileURLToPath(new URL("../thread/start-thread.cjs", import.meta.url)),
		// A thread may load the loader before its channel opens, and the loader needs these values, too.
		workerData: {
			entry: options.entry.href,
			slicedEntry: options.opening.slicedEntry,
			compileCache: findCompileCache(),
		},
		name: "openWorkerChannel",
		minThreads: options.threads,
		maxThreads: options.threads,
		idleTimeout: Number.POSITIVE_INFINITY,
		atomics: "disabled",
		recordTiming: false,
		...(options.resourceLimits === undefined ? {} : { resourceLimits: options.resourceLimits }),
		loadBalancer: (task, workers) => {
			const fresh = workers.find((worker) => worker.id > 0 && !openedIds.has(worker.id));
			if (fresh === undefined) return null;
			openedIds.add(fresh.id);
			queued.delete(Reflect.get(task, QUEUE_OPTIONS));
			return fresh;
		},
	});
	// Piscina reports here when a thread dies without a piscina task. The channel's own exit listener handles it.
	piscina.on("error", (error: Error) => {
		lastError = error;
	});
	piscina.on("message", deliverToHostPort);
	// Piscina does not replace a thread that dies before it is ready, and would leave its task in the queue forever.
	const failOrphans = (): void => {
		if (closing || piscina.threads.length >= piscina.options.maxThreads) return;
		const starting = piscina.threads.filter(({ threadId }) => !openedIds.has(threadId));
		for (const task of [...queued].slice(starting.length))
			task.abort(lastError ?? new Error("the thread exited while starting"));
	};
	piscina.on("workerDestroy", () => queueMicrotask(failOrphans));

	const openWorkerChannel = (): void => {
		const channel = owner.createChannel();
		const disposal = new ThreadDisposal(channel, options.exitCode);
		disposals.set(channel, disposal);
		// This comes second, so that at the exit of the process a thread disposes of its values before it is stopped.
		channel.guard.open();
		const releaseOutput = allowThreadOutput();
		const ended = (cause: Error): void => {
			releaseOutput();
			disposal.close();
			disposals.delete(channel);
			channel.guard.close();
			channel.poll();
			owner.onClosed(channel, cause);
			if (closing) return;
			if (replaced.delete(channel)) piscina.options.maxThreads -= 1;
			else if (failures < options.threads * 3) openWorkerChannel();
			else owner.onFailed(cause);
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
		const task = new AbortController();
		queued.add(task);
		// A call may end the thread before piscina has read its response. That is no failure to start.
		const isOpen = new Int32Array(new SharedArrayBuffer(4));
		piscina.run({ ...opening, isOpen, [QUEUE_OPTIONS]: task }, { transferList, signal: task.signal }).then(
			(threadId: number) => {
				failures = 0;
				watch(threadId, channel, ended);
			},
			(error: Error) => {
				failures = Atomics.load(isOpen, 0) === 1 ? 0 : failures + 1;
				queued.delete(task);
				const code = /^worker exited with code: (\d+)$/.exec(errorMessage(error))?.[1];
				ended(task.signal.reason ?? (code === undefined ? error : exitError(code)));
			},
		);
	};

	const watch = (threadId: number, channel: L, ended: (cause: Error) => void): void => {
		const worker = piscina.threads.find((thread) => thread.threadId === threadId);
		if (worker === undefined || opened.has(worker)) {
			ended(lastError ?? new Error(`thread ${threadId} exited immediately after starting`));
			return;
		}
		opened.add(worker);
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
		worker.once("exit", (code: number) => {
			openedIds.delete(threadId);
			ended(cause ?? exitError(code));
		});
	};

	for (let i = 0; i < options.threads; i += 1) openWorkerChannel();

	return {
		get threads() {
			return piscina.threads.length;
		},
		replace(channel, isEnding) {
			if (closing || replaced.size >= (isEnding ? 4 : 2) * options.threads) return false;
			replaced.add(channel);
			piscina.options.maxThreads += 1;
			openWorkerChannel();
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
			await Promise.race([endThreads(() => piscina.destroy()), wait(realClock, CLOSE_TIMEOUT_MS)]);
		},
	};
}

/**
 * Loading piscina takes nearly as long as loading all the rest of the runtime, and many programs start no threads, or
 * start them later.
 */
function startPiscina(args: readonly string[], options: PiscinaOptions): Piscina {
	const { Piscina } = createRequire(import.meta.url)("piscina") as typeof import("piscina");
	return withWorkerOptions(args, options.resourceLimits, (worker) => new Piscina({ ...options, ...worker }));
}

type PiscinaOptions = NonNullable<ConstructorParameters<typeof Piscina>[0]>;
