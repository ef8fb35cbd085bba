/** The environment of a program: sockets, worker threads, and the clock and random numbers of this machine. */
import { callClock, type PoolOwner, realClock, realRandom, SkeinError } from "@skein/kernel";
import { createPool, type WorkerPool } from "@skein/pool";
import { classModules, realmFunctions } from "@skein/registry";
import {
	createAddedTransport,
	createTransports,
	createTrust,
	type TransportObserver,
	transportKinds,
} from "@skein/transport";
import { createMemoryTransport } from "@skein/transport-memory";
import { createNatsTransport } from "@skein/transport-nats";
import { createTcpTransport } from "@skein/transport-tcp";
import { createUnixTransport } from "@skein/transport-unix";
import { findIdleRules } from "../access/decide-access.js";
import type { ResolvedConfig } from "../config/resolved-config.js";
import { publishProgramState } from "../config/run-file.js";
import { nameOffered, programFiles, sliced } from "../find-names.js";
import { providedServices } from "../service/provided-services.js";
import { CallHosts } from "./call-hosts.js";
import type { Environment, TaskCalls } from "./environment.js";
import { taskExitCodes } from "./task-exit-code.js";
import { ThreadArguments } from "./thread-arguments.js";
import { threadOptions } from "./thread-options.js";
import { warnOfArguments } from "./warn-of-arguments.js";

const NO_FILE =
	"context: threads import the configuration file to get the same instances, but there is no such file; set `context` in skein.config.ts";

/** @throws SKEIN_CONFIG_INVALID if threads cannot know the `context` */
export function machineEnvironment(config: ResolvedConfig): Environment {
	publishProgramState(true);
	const time = { clock: realClock, random: realRandom };
	const program = programFiles(config.program);
	nameOffered();
	const overruled = findOverruled(
		config.pool.resourceLimits,
		[...process.execArgv, process.env.NODE_OPTIONS].join(" "),
	);
	const idle = findIdleRules(config.access ?? [], {
		services: [...providedServices(), ...(config.services ?? [])],
		folders: Object.keys(config.files ?? {}),
		functions: realmFunctions.list.map(({ id }) => id),
	});
	for (const warning of [overruled ?? [], idle].flat()) process.emitWarning(warning, { type: "SkeinWarning" });
	const trust = createTrust(config);
	const traffic = { sent: 0, received: 0 };
	const observer: TransportObserver = {
		onWrite(bytes) {
			traffic.sent += bytes;
		},
		onRead(bytes) {
			traffic.received += bytes;
		},
	};
	const transports = createTransports([
		processNetwork,
		createUnixTransport({ observer }),
		createTcpTransport({ trust, observer }),
		createNatsTransport({ ...config.nats, trust, observer }),
		...transportKinds.all.map((kind) => createAddedTransport(kind, { trust, observer })),
	]);
	const threadArguments = new ThreadArguments(program);
	const { afterFrames, ...exitCodes } = taskExitCodes(config);
	const threads = {
		...threadOptions(config, program, threadArguments),
		...time,
		callClock,
		...exitCodes,
	};
	const isUnknown = threads.openHere === undefined && threads.opening.extensions?.length === 0;
	if (isUnknown && config.pool.threads > 0 && (config.context ?? []).length > 0) {
		throw new SkeinError("SKEIN_CONFIG_INVALID", NO_FILE);
	}
	const withFunctions = (owner: TaskCalls): PoolOwner => ({
		...owner,
		classModules,
		function(index) {
			const { id, fullId = id, module = "" } = realmFunctions.list[index] ?? { id: `function ${index}` };
			threadArguments.noteModule(module);
			const classes = [...classModules].map((one) => sliced(one, program));
			return { id: fullId, module: sliced(module, program), classModules: classes };
		},
	});
	let pool: WorkerPool;
	return {
		...time,
		callClock,
		functions: realmFunctions,
		transports,
		traffic,
		onRemoteCall: warnOfArguments(config, program),
		afterFrames,
		renewTrust: async ({ secret, tls }) => trust?.renew({ secret, tls }),
		certificateEnds: () => trust?.ends?.(),
		createPool(owner) {
			const adaptsLimits = threads.tasks === undefined && threads.openHere === undefined;
			const recycle = threads.openHere === undefined ? config.pool.recycle : undefined;
			const { replaceBlocked } = config.pool;
			pool = createPool({ ...threads, adaptsLimits, recycle, replaceBlocked }, withFunctions(owner));
			return pool;
		},
		createHosts: (owner, runtime, complete) =>
			new CallHosts(complete, runtime, { ...threads, pool }, withFunctions(owner)),
	};
}

/**
 * The `memory://` names of this process. All its runtimes can meet under these names, as processes meet at the ports of
 * a machine.
 */
const processNetwork = createMemoryTransport();

const FLAGS = [
	{ limit: "maxOldGenerationSizeMb", flag: /--max[-_]old[-_]space[-_]size\b/ },
	{ limit: "maxYoungGenerationSizeMb", flag: /--max[-_]semi[-_]space[-_]size\b/ },
] as const;

/**
 * Finds memory limits of threads that have no effect because of a flag of the process. V8 applies the value of the flag
 * to every thread.
 * Returns a warning, or undefined if the limits have an effect.
 * @param flags the flags of the process, from its command line and `NODE_OPTIONS`
 */
export function findOverruled(limits: ResolvedConfig["pool"]["resourceLimits"], flags: string): string | undefined {
	const overruled = FLAGS.flatMap(({ limit, flag }) => {
		const found = limits?.[limit] === undefined ? undefined : flag.exec(flags)?.[0];
		return found === undefined ? [] : [`pool.resourceLimits.${limit} is overridden by ${found}`];
	});
	if (overruled.length === 0) return undefined;
	return `${overruled.join(", and ")}: Node.js gives each worker thread the value of the flag; start the process without it`;
}
