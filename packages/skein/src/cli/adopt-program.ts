/** Gives a node of `skein run` the arguments and the environment of its program, just before the node's threads start. */
import { readFileSync, statSync } from "node:fs";
import { realClock, wait } from "@skein/kernel";
import { findRunFile, type ProgramState, type ResolvedConfig, readProgramState } from "@skein/runtime/config";

/** The variables that configure one process. The nodes have all others from the program. */
export const PER_PROCESS =
	/^SKEIN_(?:(?:NODE_(?:NAME|TAINTS|GPUS)|TRANSPORT|CONTROL|HEALTH|ENTRY|POOL_THREADS|LOCAL_NODES|LOGS_(?:FILE|ROTATE_\w+)|ORDERS|SLICED_ENTRY|PROCESS)$|GATEWAY_|DISCOVERY_)/;

/** A node may resume stored work before the program has started. Its threads then wait this long for the program. */
const TIMEOUT_MS = 10_000;
const POLL_MS = 20;

/** Undefined if `skein run` has not started this process. Call this before the node changes its own environment. */
export function adoptProgram(entries: readonly string[]): ResolvedConfig["programArgs"] {
	const file = findRunFile("readSurroundings");
	if (file === undefined) return undefined;
	const inherited = { ...process.env };
	const adopt = ({ args, env = inherited, cwd = process.cwd(), umask }: ProgramState): readonly string[] => {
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
	const adoptNow = (): readonly string[] => {
		const surroundings = readProgramState(file);
		if (surroundings.hasRuntime !== true) warnOfLaterVariables(file, surroundings.env ?? inherited);
		return adopt(surroundings);
	};
	const isReady = (): boolean => {
		const { env, hasRuntime } = readProgramState(file);
		return hasRuntime === true || (env !== undefined && !entries.some(setsVariables));
	};
	const adoptLater = async (): Promise<readonly string[]> => {
		const deadline = realClock.now() + TIMEOUT_MS;
		while (!isReady() && realClock.now() < deadline) await wait(realClock, POLL_MS);
		return adoptNow();
	};
	return () => (isReady() ? adoptNow() : adoptLater());
}

const SETS_VARIABLES = /process\.env(?:\.\w+|\[.*\])\s*(?:\?\?|\|\|)?=(?!=)|assign\(\s*process\.env/;

/** Such an entry may first await the values. The node waits only for these, because other programs may never start a runtime. */
const setsVariables = (entry: string): boolean =>
	statSync(entry, { throwIfNoEntry: false })?.isFile() === true && SETS_VARIABLES.test(readFileSync(entry, "utf8"));

/** Waits until the program starts a runtime, and names the variables that it has set by then and that the threads lack. */
function warnOfLaterVariables(file: number, adopted: NodeJS.ProcessEnv): void {
	realClock.schedule(10 * POLL_MS, () => {
		const { env = {}, hasRuntime } = readProgramState(file);
		if (hasRuntime !== true) return warnOfLaterVariables(file, adopted);
		const names = Object.keys(env).filter((name) => !PER_PROCESS.test(name) && env[name] !== adopted[name]);
		if (names.length === 0) return;
		const why = "this node had started its threads for stored work or another caller";
		warn(
			`functions do not see ${names.join(", ")}: when the program set them, ${why}. Set them with --env-file or in the shell`,
		);
	});
}

const warn = (message: string): void =>
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_NODE_SURROUNDINGS" });

/** The node does not follow, because the relative paths of its stores would then name other files. */
function warnOfDirectory(ofProgram: string): void {
	const what = `the program has changed its working directory to ${ofProgram}, but functions on this node run in ${process.cwd()}`;
	warn(`${what}. Pass absolute paths to them, or start \`skein run\` in that directory`);
}
