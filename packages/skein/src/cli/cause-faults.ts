/**
 * Implements `skein cluster chaos`: nodes of the local cluster are killed, frozen for a time, slowed down, partitioned from the others, or
 * made to compute wrong results. The same seed chooses the same nodes and times.
 */
import { rmSync } from "node:fs";
import { type Clock, isAlive, KeepAlive, platform, type Random, wait } from "@skein/kernel";
import { beginFault, endFault, faultDirectory, requireCluster } from "./cluster-file.js";
import { UsageError } from "./parse-flags.js";
import { sendStop } from "./stop-signal.js";
import { print } from "./terminal.js";

export const FAULTS = ["kill", "freeze", "slow", "partition", "corrupt"] as const;
export type Fault = (typeof FAULTS)[number];

export interface FaultPlan {
	/** For each fault: a share such as `30%`, a number of nodes, or their names with commas between them. */
	readonly wanted: Readonly<Record<Fault, string | undefined>>;
	/** All faults start and end within this many milliseconds. */
	readonly time: number;
	readonly clock: Clock;
	readonly random: Random;
	/** Ends all faults early. */
	readonly stopped: Promise<unknown>;
}

/** A slow node runs for a fifth of the time. In milliseconds. */
const FROZEN_MS = 80;
const RUNNING_MS = 20;
/** The interval at which to poll whether a node has exited. */
const POLL_MS = 10;

/** @throws UsageError */
export async function causeFaults({ wanted, time, clock, random, stopped }: FaultPlan): Promise<void> {
	refuseMissingFaults(FAULTS.filter((fault) => wanted[fault] !== undefined));
	const left = requireCluster().nodes.map(({ name }) => name);
	const drawTime = (): { readonly begin: number; readonly end: number } => {
		const begin = random.next() * time;
		return { begin, end: begin + random.next() * (time - begin) };
	};
	const faults = FAULTS.flatMap((fault) => {
		const names = takeNodes(fault, wanted[fault], left, random);
		// The nodes on one side of a partition are isolated together.
		const together = fault === "partition" && names.length > 0 ? drawTime() : undefined;
		return names.map((name) => ({ fault, name, ...(together ?? drawTime()) }));
	});
	await withFaults({ clock, stopped }, async ({ sleep, strike }) => {
		const cause = async ({ fault, name, begin, end }: (typeof faults)[number]): Promise<void> => {
			await sleep(begin);
			await strike(fault, name, end - begin);
		};
		await Promise.all(faults.map(cause));
	});
}

/** @throws UsageError if this system cannot cause one of the faults */
export function refuseMissingFaults(faults: readonly string[]): void {
	const missing = faults.find((fault) => platform.isWindows && (fault === "freeze" || fault === "slow"));
	if (missing !== undefined)
		throw new UsageError(
			`the fault "${missing}" needs SIGSTOP, which Windows does not have; use --partition or --kill`,
		);
}

export interface Striker {
	/** Returns true when all faults are to end early. Then the other two return at once. */
	readonly isOver: () => boolean;
	readonly sleep: (milliseconds: number) => Promise<unknown>;
	/** Resolves when the fault has ended. A node that is killed restarts automatically. @param lasts in milliseconds */
	readonly strike: (fault: Fault, node: string, lasts: number) => Promise<void>;
	/** Asks a node to stop. Resolves when it has ended, after which it restarts automatically. @param grace in milliseconds */
	readonly stop: (node: string, grace: number) => Promise<void>;
}

/** No fault is left when `cause` has ended, when the terminal is closed, or when the process exits. */
export async function withFaults(
	{ clock, stopped }: Pick<FaultPlan, "clock" | "stopped">,
	cause: (striker: Striker) => Promise<void>,
): Promise<void> {
	const frozen = new Set<number>();
	const endFaults = (): void => {
		for (const pid of frozen) send(pid, "SIGCONT");
		rmSync(faultDirectory(), { recursive: true, force: true });
	};
	endFaults();
	let hangUp = (): void => undefined;
	const hungUp = new Promise<void>((resolve) => {
		hangUp = resolve;
	});
	// An uncaught error ends the command without running `finally`.
	process.on("exit", endFaults).on("SIGHUP", hangUp);
	const alive = new KeepAlive();
	alive.hold();
	let isOver = false;
	const over = Promise.race([stopped, hungUp]).then(() => {
		isOver = true;
	});
	const sleep = (milliseconds: number): Promise<unknown> => Promise.race([wait(clock, milliseconds), over]);
	const aim = (words: string, name: string): number | undefined => {
		if (isOver) return undefined;
		const pid = requireCluster().nodes.find((node) => node.name === name)?.pid;
		print(`${words} ${name}, process ${pid}`);
		return pid;
	};
	const stop = async (name: string, grace: number): Promise<void> => {
		const pid = aim("sent SIGTERM to", name);
		if (pid === undefined) return;
		beginFault("stop", name, String(grace));
		if (!(await sendStop(pid))) send(pid, "SIGTERM");
		// The node must find the file, so this wait does not end early.
		while (isAlive(pid)) await wait(clock, POLL_MS);
		endFault("stop", name);
	};
	const strike = async (fault: Fault, name: string, lasts: number): Promise<void> => {
		const pid = aim(WORDS[fault], name);
		if (pid === undefined) return;
		if (fault === "kill") return send(pid, "SIGKILL");
		const until = clock.now() + lasts;
		if (fault === "partition" || fault === "corrupt") {
			beginFault(fault, name);
			await sleep(lasts);
			endFault(fault, name);
			return;
		}
		while (!isOver && clock.now() < until) {
			send(pid, "SIGSTOP");
			frozen.add(pid);
			await sleep(fault === "freeze" ? until - clock.now() : FROZEN_MS);
			send(pid, "SIGCONT");
			frozen.delete(pid);
			if (fault === "slow") await sleep(RUNNING_MS);
		}
	};
	try {
		await cause({ isOver: () => isOver, sleep, strike, stop });
	} finally {
		process.off("exit", endFaults).off("SIGHUP", hangUp);
		endFaults();
		alive.close();
	}
}

const WORDS: Readonly<Record<Fault, string>> = {
	kill: "killed",
	freeze: "stopped",
	slow: "slowed down",
	partition: "cut off",
	corrupt: "corrupted the results of",
};

/** Takes the nodes for a fault out of `left`, because each node has one fault at most. */
function takeNodes(fault: Fault, text: string | undefined, left: string[], random: Random): string[] {
	if (text === undefined) return [];
	const all = requireCluster().nodes.map(({ name }) => name);
	const names = text.split(",").map((name) => name.trim());
	if (names.every((name) => left.includes(name))) {
		for (const name of names) left.splice(left.indexOf(name), 1);
		return names;
	}
	const [, digits, percent] = /^(\d+(?:\.\d+)?)(%?)$/.exec(text.trim()) ?? [];
	const count = percent === "%" ? Math.ceil((Number(digits) / 100) * all.length) : Number(digits);
	if (digits !== undefined && Number.isInteger(count) && count <= left.length)
		return Array.from({ length: count }, () => left.splice(Math.floor(random.next() * left.length), 1)[0]!);
	throw new UsageError(
		`--${fault} takes a share such as 30%, names such as ${all[0]}, or a number of at most ${left.length} nodes, not "${text}"`,
	);
}

/** The process may have ended meanwhile. */
function send(pid: number, signal: NodeJS.Signals): void {
	try {
		process.kill(pid, signal);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
	}
}
