/** `skein profile` takes one CPU profile of all threads of the nodes of a running cluster. */
import { randomUUID } from "node:crypto";
import { isSkeinError } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import { type CpuProfile, MAX_PROFILE_SECONDS, profileProcess, type ThreadProfile } from "@skein/telemetry/profile";
import { askCluster, JOIN_FLAGS } from "./ask-cluster.js";
import { listOf, parseFlags, UsageError } from "./parse-flags.js";
import { plainText, print, printError } from "./terminal.js";
import { profileFile, writeProfile } from "./write-profile.js";

const FLAGS = {
	seconds: { type: "string", help: `how long to sample; default 10, at most ${MAX_PROFILE_SECONDS}` },
	node: { type: "string", multiple: true, help: "profile only this node; can be repeated" },
	out: { type: "string", help: "the file to write; default skein-<time>.cpuprofile" },
	...JOIN_FLAGS,
} as const;

const USAGE = "usage: skein profile [options]";

/** The time that a node has to collect and send its samples. */
const REPORT_TIMEOUT_MS = 60_000;

export async function profileCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, FLAGS, USAGE);
	if (positionals.length > 0) throw new UsageError(`unexpected "${positionals[0]}"\n${USAGE}`);
	const seconds = Number(flags.seconds ?? 10);
	if (!(seconds > 0 && seconds <= MAX_PROFILE_SECONDS))
		throw new UsageError(`--seconds takes a number above 0 and up to ${MAX_PROFILE_SECONDS}, not "${flags.seconds}"`);
	const file = profileFile(flags.out as string | undefined);
	const names = listOf(flags.node);
	return askCluster(flags, async ({ runtime, nodes, missing, silence }) => {
		if (nodes.length === 0) throw new UsageError(silence);
		for (const reason of missing) printError(reason);
		const unknown = names.find((name) => !nodes.some((node) => node.name === name));
		if (unknown !== undefined) throw new UsageError(`no node "${unknown}" has responded`);
		const chosen = nodes.filter(({ name }) => names.length === 0 || names.includes(name));
		const request = { runtime, id: randomUUID(), seconds };
		const threads = (await Promise.all(chosen.map((node) => profileNode(node.name, request)))).flat();
		if (threads.length === 0) {
			printError("skein: no node was profiled, so no file was written");
			return 1;
		}
		writeProfile(threads, file, print);
		return 0;
	});
}

interface ProfileRequest {
	readonly runtime: Runtime;
	readonly id: string;
	readonly seconds: number;
}

/** Prints what is left out, and why. */
async function profileNode(node: string, { runtime, id, seconds }: ProfileRequest): Promise<ThreadProfile[]> {
	const leaveOut = (what: string, why: string): void => printError(plainText(`skein: ${what} is left out: ${why}`));
	const threads: ThreadProfile[] = [];
	try {
		const calls = callAt({ node }, { timeout: Math.ceil(seconds * 1_000) + REPORT_TIMEOUT_MS }, runtime.place());
		for await (const report of calls.spawnStream(profileProcess, id, seconds)) {
			if ("problem" in report) leaveOut(`thread ${report.thread} of node ${node}`, report.problem);
			else threads.push({ node, thread: report.thread, profile: JSON.parse(report.profile) as CpuProfile });
		}
	} catch (error) {
		const isOld = isSkeinError(error, "SKEIN_FUNCTION_UNKNOWN");
		leaveOut(`node ${node}`, isOld ? "profiles need Skein 0.4.0 or later" : (error as Error).message);
	}
	return threads;
}
