/**
 * `skein run --profile` has Node.js profile each thread from its start, and merges the files that the threads leave. So
 * threads that end before the program are included.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { applySourceMaps, type CpuProfile, readDataUrl, type ThreadProfile } from "@skein/telemetry/profile";
import { RunLog } from "./run-log.js";
import { printError } from "./terminal.js";
import { profileFile, writeProfile } from "./write-profile.js";

/** Node.js calls a profile `CPU.<date>.<time>.<process>.<thread>.<number>.cpuprofile`. */
const PROFILE_NAME = /^CPU\.\d+\.\d+\.(\d+)\.(\d+)\.\d+\.cpuprofile$/;

export interface ProfiledRun {
	readonly log: RunLog;
	/** Further flags of Node.js. */
	readonly nodeFlags: Record<"program" | "nodes", readonly string[]>;
	/** The run adds the names of its processes, by their ids. */
	readonly processes: Map<number, string>;
}

/**
 * @param run resolves with the exit code when the program and its nodes have ended
 * @throws UsageError
 */
export async function profileRun(
	options: { readonly out: string | undefined; readonly log: RunLog | undefined },
	run: (how: ProfiledRun) => Promise<number>,
): Promise<number> {
	const file = profileFile(options.out);
	const log = options.log ?? new RunLog();
	try {
		const nodes = ["--cpu-prof", `--cpu-prof-dir=${log.directory}`];
		const program = [...nodes, `--import=${new URL("./exit-on-signal.js", import.meta.url).href}`];
		const processes = new Map<number, string>();
		const code = await run({ log, nodeFlags: { program, nodes }, processes });
		writeRunProfile(log, processes, file);
		return code;
	} finally {
		if (options.log === undefined) log.close();
	}
}

/** The summary goes to stderr, because stdout belongs to the program. */
function writeRunProfile(log: RunLog, names: ReadonlyMap<number, string>, file: string): void {
	const maps = new Map(log.read().flatMap((one) => ("mapUrl" in one ? [[keyOf(one), one.mapUrl] as const] : [])));
	const threads: ThreadProfile[] = [];
	for (const name of readdirSync(log.directory)) {
		const [, pid, thread] = PROFILE_NAME.exec(name)?.map(Number) ?? [];
		if (pid === undefined || thread === undefined) continue;
		const node = names.get(pid) ?? `process ${pid}`;
		const profile = readProfile(join(log.directory, name));
		if (profile === undefined) {
			printError(`skein: thread ${thread} of ${node} is left out: its profile is incomplete`);
			continue;
		}
		applySourceMaps(profile, (url) => {
			const source = fileURLToPath(url);
			// Threads get other code than the program for some files, except those that the program has started itself.
			const inThread = thread > 0 ? maps.get(keyOf({ file: source, inThread: true })) : undefined;
			const mapUrl = inThread ?? maps.get(keyOf({ file: source, inThread: false }));
			return mapUrl === undefined ? undefined : readDataUrl(mapUrl);
		});
		threads.push({ node, thread, profile });
	}
	for (const name of names.values()) {
		if (!threads.some(({ node, thread }) => node === name && thread === 0))
			printError(`skein: ${name} is left out: it was killed before it had written its profile`);
	}
	if (threads.length > 0) writeProfile(threads, file, printError);
}

const keyOf = ({ file, inThread }: { file: string; inThread: boolean }): string => `${inThread} ${file}`;

/** Undefined if the process was killed while it wrote the file. */
function readProfile(path: string): CpuProfile | undefined {
	try {
		return JSON.parse(readFileSync(path, "utf8")) as CpuProfile;
	} catch (error) {
		if (error instanceof SyntaxError) return undefined;
		throw error;
	}
}
