/** Gives a node of `skein run` the arguments and the environment of its program, just before the node's threads start. */
import { realClock, wait } from "@skein/kernel";
import { findSurroundings, type ResolvedConfig, readSurroundings, type Surroundings } from "@skein/runtime/config";

/** The variables that configure one process. The nodes have all others from the program. */
export const PER_PROCESS =
	/^SKEIN_(?:(?:NODE_(?:NAME|TAINTS|GPUS)|TRANSPORT|CONTROL|HEALTH|ENTRY|POOL_THREADS|LOCAL_NODES|LOGS_(?:FILE|ROTATE_\w+)|ORDERS|SLICED_ENTRY|PROCESS)$|GATEWAY_|DISCOVERY_)/;

/** A node may resume stored work before the program has started. Its threads then wait this long for the program. */
const TIMEOUT_MS = 10_000;
const POLL_MS = 20;

/** Undefined if `skein run` has not started this process. Call this before the node changes its own environment. */
export function adoptProgram(): ResolvedConfig["programArgs"] {
	const file = findSurroundings("readSurroundings");
	if (file === undefined) return undefined;
	const inherited = { ...process.env };
	const adopt = ({ args, env = inherited, cwd = process.cwd(), umask }: Surroundings): readonly string[] => {
		if (umask !== undefined) process.umask(umask);
		if (cwd !== process.cwd()) warnOfDirectory(cwd);
		for (const name of Object.keys({ ...inherited, ...env })) {
			if (PER_PROCESS.test(name) || env[name] === inherited[name]) continue;
			// `TZ` takes effect only if the main thread sets it.
			if (env[name] === undefined) delete process.env[name];
			else process.env[name] = env[name];
		}
		return args;
	};
	const adoptLater = async (): Promise<readonly string[]> => {
		const deadline = realClock.now() + TIMEOUT_MS;
		while (readSurroundings(file).env === undefined && realClock.now() < deadline) await wait(realClock, POLL_MS);
		return adopt(readSurroundings(file));
	};
	return () => {
		const surroundings = readSurroundings(file);
		return surroundings.env === undefined ? adoptLater() : adopt(surroundings);
	};
}

/** The node does not follow, because the relative paths of its stores would then name other files. */
function warnOfDirectory(ofProgram: string): void {
	const what = `the program has changed its working directory to ${ofProgram}, but functions on this node run in ${process.cwd()}`;
	process.emitWarning(`${what}. Pass absolute paths to them, or start \`skein run\` in that directory`, {
		type: "SkeinWarning",
		code: "SKEIN_NODE_SURROUNDINGS",
	});
}
