/** `skein node` runs one node until SIGINT or SIGTERM. It drains before it ends. */
import "../internal/services.js";
import "../internal/control.js";
import { spawn } from "node:child_process";
import { type Clock, findExecutable, KeepAlive, parseDuration, platform, realClock } from "@skein/kernel";
import { recordSources, takeRunSettings } from "@skein/macros";
import { threadsNeedTime } from "@skein/pool";
import { forwardLogs, outliveOutput } from "@skein/pool/thread";
import { GpuService, readGpus } from "@skein/process/gpus";
import { Runtime, type SkeinConfig } from "@skein/runtime";
import { configFromFlags, type LoadOptions, loadConfig, mergeConfig, type ResolvedConfig } from "@skein/runtime/config";
import { writeNodeLog } from "@skein/runtime/seam";
import { adoptProgram } from "./adopt-program.js";
import { findStopGrace } from "./cluster-file.js";
import { withDefaultTransport } from "./deploy/default-transport.js";
import { offerEntries, warnOfProgramReads } from "./offer-entries.js";
import { configFlags, type FlagValues, listOf, parseFlags, UsageError, wholeNumber } from "./parse-flags.js";
import { watchLosses } from "./stop-losses.js";
import { hasTerminal, LOCAL_GRACE_MS, stopRequested } from "./stop-requested.js";
import { receiveStop } from "./stop-signal.js";
import { print, printError } from "./terminal.js";

const FLAGS = {
	...configFlags("entry", "transport", "name", "seed", "label", "taint", "threads", "insecure"),
	gpu: { type: "string", help: "number of GPUs; default: those that the NVIDIA driver reports" },
	"gpu-model": { type: "string", help: 'GPU model that calls can request, such as "H200"; makes --gpu default to 1' },
	"gpu-memory": { type: "string", help: 'memory per GPU, such as "141Gi"; makes --gpu default to 1' },
	"gpu-share": {
		type: "string",
		help: "this node's share of the machine's GPUs, if the machine has several nodes: 1/2, 2/2",
	},
	grace: { type: "string", help: "grace period for running calls at shutdown; default 10s" },
	faults: { type: "string", help: "directory in which `skein cluster chaos` writes the faults of local nodes" },
	quiet: { type: "boolean", help: "print only the output of tasks" },
} as const;

/** The exit code of a node that `skein cluster chaos` has stopped. A node that ends with 0 is not restarted. */
const EXIT_RESTART = 75;

export async function nodeCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, FLAGS, "usage: skein node [options]");
	for (const word of positionals) printError(`skein: node ignores "${word}"; name modules with --entry`);
	const grace = parseDuration((flags.grace as string | undefined) ?? "10s", "--grace");
	outliveOutput();
	takeRunSettings();
	const programArgs = adoptProgram(listOf(flags.entry));
	// On Windows, the nodes of `skein run` share the console with the program, whose handler for Ctrl-C may still need them.
	const stop = stopRequested({ ignoresConsole: platform.isWindows && programArgs !== undefined });
	receiveStop();
	const alive = new KeepAlive();
	const requested = {
		file: flags.config as string | undefined,
		flags: mergeConfig(configFromFlags(flags), gpusOf(flags)),
		withMacro: true,
	};
	const written = await loadConfig(requested);
	const config = await withOwnGpus(written, flags["gpu-share"] as string | undefined);
	if (config.logs === "json") forwardLogs(config.node.name, "json", config.log);
	const { files, functions, built } = offerEntries(config.entry);
	// Threads import built modules without the loader, so the record would be incomplete.
	if (built.length === 0) recordSources();
	if (programArgs === undefined) warnOfProgramReads(config.node.name, { files, functions });
	const listening = findExecutable() === undefined ? config : await withDefaultTransport(config);
	const offered = { ...listening, program: files, built, programArgs };
	const runtime =
		flags.faults === undefined
			? new Runtime(offered)
			: (await import("./faulty-node.js")).startFaultyNode(offered, flags.faults as string);
	const { name } = config.node;
	/** With `logs: "json"`, the log of the node prints the line. */
	const log: Log = (level, message) => {
		if (config.logs !== "json") (level === "info" ? print : printError)(message);
		writeNodeLog({ node: name, level, message });
	};
	const manager = findServiceManager(process.env, realClock);
	const reportReady = (): string => {
		const status = `node ${name} runs${runtime.address === "" ? "" : ` and listens on ${runtime.address}`}`;
		manager.ready(status);
		return status;
	};
	if (!hasTerminal()) {
		process.on("SIGHUP", async () => {
			await runtime.ready;
			manager.reloading();
			await renew(runtime, requested, log);
			reportReady();
		});
	}
	await runtime.ready;
	const status = reportReady();
	if (flags.quiet !== true) log("info", status);
	process.send?.({ ready: runtime.address });
	alive.hold();
	const cause = await stop;
	// Actors get the whole grace period to handle their tells and save their states.
	const { active = 0, threads = 0 } = runtime.metrics().services.actors ?? {};
	const hasActors = active > 0 || threads > 0;
	// `skein run` and `skein cluster` then wait longer before they kill the node. Running calls must not use up that time.
	const needsTime = process.connected && (hasActors || threadsNeedTime() || process.execArgv.includes("--cpu-prof"));
	const callGrace = needsTime && !hasActors && programArgs !== undefined ? LOCAL_GRACE_MS : grace;
	const isLocal = programArgs !== undefined || flags.faults !== undefined;
	if (isLocal && process.connected) {
		const requestTime = (): void => void process.send?.({ needsTime, grace: callGrace }, () => undefined);
		requestTime();
		// A service manager signals all processes at once, so the command's own SIGTERM may still come.
		process.on("SIGTERM", requestTime);
	}
	const notified = manager.stopping();
	const why = cause === "disconnect" ? "its parent process exited" : `it received ${cause}`;
	writeNodeLog({ node: name, level: "info", message: `node ${name} is shutting down, because ${why}` });
	alive.close();
	const chaosGrace = typeof flags.faults === "string" ? findStopGrace(flags.faults, name) : undefined;
	const reportLosses = watchLosses(runtime, name, (message) => log("error", message));
	// If the process that started this one has ended, nobody waits for the running calls.
	await runtime.shutdown({ grace: cause === "disconnect" ? 0 : (chaosGrace ?? callGrace) });
	await notified;
	if (chaosGrace !== undefined) return EXIT_RESTART;
	return reportLosses() ? 1 : 0;
}

type Log = (level: "info" | "error", message: string) => void;

let readings = 0;

/** Reloads the configuration. An invalid one changes nothing. */
async function renew(runtime: Runtime, requested: LoadOptions, log: Log): Promise<void> {
	readings += 1;
	try {
		await runtime.renew(await loadConfig({ ...requested, readings }));
		log("info", "skein: the configuration was read again: secret, access and revoked certificates");
	} catch (error) {
		log("error", `skein: the configuration was not read again: ${(error as Error).message}`);
	}
}

/** Creates identical devices. Different ones have to be described in the configuration. */
function gpusOf(flags: FlagValues): SkeinConfig {
	const number = wholeNumber(flags.gpu, "gpu");
	const model = flags["gpu-model"] as string | undefined;
	const memory = flags["gpu-memory"] as string | undefined;
	if (model === undefined && memory === undefined)
		return number === undefined ? {} : { node: { resources: { gpu: number } } };
	const device = { ...(model === undefined ? {} : { model }), ...(memory === undefined ? {} : { memory }) };
	return { node: { gpus: Array.from({ length: number ?? 1 }, () => device) } };
}

interface ServiceManager {
	/** @param status what `systemctl status` shows */
	ready(status: string): void;
	reloading(): void;
	/** Resolves when systemd has received it, after which the process may end. */
	stopping(): Promise<void>;
}

/**
 * Reports a node's state to systemd, if it is a service with `Type=notify`. Node.js has no Unix datagram sockets, so each message is sent
 * with `systemd-notify`. That is another process, so the unit needs `NotifyAccess=all`. Without systemd this does nothing. While the event
 * loop of the main thread is responsive, the watchdog is notified at the interval that systemd asks for.
 */
function findServiceManager(environment: NodeJS.ProcessEnv, clock: Clock): ServiceManager {
	const { NOTIFY_SOCKET, WATCHDOG_USEC, WATCHDOG_PID = String(process.pid) } = environment;
	if (!NOTIFY_SOCKET) return { ready() {}, reloading() {}, stopping: async () => {} };
	let last: Promise<void> = Promise.resolve();
	const notify = (...parts: string[]): Promise<void> => {
		// The messages must arrive in order.
		last = last.then(() => send(parts, environment));
		return last;
	};
	const watchdog = WATCHDOG_PID === String(process.pid) ? Number(WATCHDOG_USEC) / 1_000 : 0;
	const live = (): void => {
		void notify("WATCHDOG=1");
		clock.schedule(watchdog / 2, live);
	};
	if (watchdog > 0) clock.schedule(watchdog / 2, live);
	return {
		ready: (status) => void notify("READY=1", `STATUS=${status}`),
		reloading: () => void notify("RELOADING=1"),
		stopping: () => notify("STOPPING=1"),
	};
}

let isMissing = false;

function send(parts: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
	return new Promise((sent) => {
		const child = spawn("systemd-notify", parts, { env, stdio: "ignore" });
		child.on("exit", () => sent());
		child.on("error", ({ message }) => {
			if (!isMissing) {
				const why = `systemd expects notifications from this node, but systemd-notify could not send them: ${message}`;
				process.emitWarning(why, { type: "SkeinWarning" });
			}
			isMissing = true;
			sent();
		});
	});
}

/**
 * Gives a node the GPUs of its machine, unless the configuration describes some.
 * @param share `2/3` is the second of three nodes on one machine, which have different devices; undefined means all
 * devices
 * @throws UsageError
 */
async function withOwnGpus(config: ResolvedConfig, share: string | undefined): Promise<ResolvedConfig> {
	const [, position = 0, of = 0] = (/^(\d+)\/(\d+)$/.exec(share ?? "1/1") ?? []).map(Number);
	if (position < 1 || position > of) throw new UsageError(`--gpu-share takes a fraction such as 1/2, not "${share}"`);
	if (config.node.capacity.gpu !== undefined) return config;
	const found = (await readGpus()).filter((_, at) => at % of === position - 1);
	if (found.length === 0) return config;
	// By default CUDA counts the fastest device first, so tasks in threads would open other devices than they were given.
	process.env.CUDA_DEVICE_ORDER = "PCI_BUS_ID";
	const gpus = found.map(({ index, model, memory }) => ({
		index,
		...(model === "" ? {} : { model }),
		...(memory === 0 ? {} : { memory }),
	}));
	const services = [...(config.services ?? []), new GpuService(found)];
	return {
		...config,
		services,
		node: { ...config.node, gpus, capacity: { ...config.node.capacity, gpu: gpus.length } },
	};
}
