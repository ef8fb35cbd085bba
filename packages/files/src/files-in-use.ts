/**
 * Reports which files a node's programs have recently read or written, in which thread, and how many bytes.
 *
 * U1  a worker thread pushes its report to the main thread, at most once a second, so a query need not wait for it.
 * U2  the user name, password and query of an address are removed, because they may be secret.
 */
import { BroadcastChannel, isMainThread, threadId } from "node:worker_threads";
import { realClock, realDate } from "@skein/kernel";
import { distributed, findCurrentTask, type NodeService, serviceFunctions } from "@skein/runtime/seam";

export interface FileView {
	/** Several nodes in one process report the same use with the same id. */
	readonly id: string;
	readonly address: string;
	/** The bytes that were read and written. */
	readonly read: number;
	readonly written: number;
	/** Milliseconds since its last use. */
	readonly ago: number;
	/** The worker thread. Absent for the main thread. */
	readonly thread?: number;
	/** The node of the task that used it first. Absent if that was the program. */
	readonly node?: string;
}

interface Use extends Omit<FileView, "ago" | "read" | "written"> {
	read: number;
	written: number;
	/** In milliseconds since 1970. */
	at: number;
}

const RECENT_USE_MS = 300_000;
const REPORT_INTERVAL_MS = 1_000;
/** The limit for the files that a thread tracks, and for those that a node lists. */
const MAX_FILES = 200;
/** Worker threads do not listen to the reports: the first message that a thread receives makes Node.js load all of `fetch`. */
const CHANNELS = { reports: "skein.files.reports", requests: "skein.files.requests" };

const localUses = new Map<string, Use>();
/** The latest report of each worker thread, by thread id. */
const reported = new Map<number, readonly Use[]>();
let channel: BroadcastChannel | undefined;
let reportedAt = Number.NEGATIVE_INFINITY;
let isScheduled = false;

export function recordUse(address: string, counter: "read" | "written", bytes: number): void {
	const use = localUses.get(address) ?? startTracking(address);
	use[counter] += bytes;
	use.at = realDate();
	if (isMainThread || isScheduled) return;
	const delay = reportedAt + REPORT_INTERVAL_MS - use.at;
	if (delay <= 0) report();
	else {
		isScheduled = true;
		realClock.schedule(delay, report);
	}
}

function startTracking(address: string): Use {
	if (localUses.size >= MAX_FILES) {
		const oldest = [...localUses].sort(([, one], [, other]) => one.at - other.at).slice(0, MAX_FILES / 2);
		for (const [key] of oldest) localUses.delete(key);
	}
	const node = findCurrentTask()?.node;
	const where = { ...(!isMainThread && { thread: threadId }), ...(node !== undefined && { node }) };
	const use = { id: crypto.randomUUID(), address: withoutSecrets(address), read: 0, written: 0, at: 0, ...where };
	localUses.set(address, use);
	if (!isMainThread) listen(CHANNELS.requests, report);
	return use;
}

/** @param address one address, or several separated by commas */
export const withoutSecrets = (address: string): string =>
	address.replace(/\/\/[^/\s]*@/g, "//").replace(/(https?:\/\/[^?#]*?)[?#].*?(?=, \w+:|$)/gi, "$1");

function report(): void {
	isScheduled = false;
	reportedAt = realDate();
	post(CHANNELS.reports, [threadId, [...localUses.values()]]);
}

function post(name: string, message: unknown): void {
	const sender = new BroadcastChannel(name);
	sender.postMessage(message);
	sender.close();
}

/** A thread listens to one channel, and only once. */
function listen<T>(name: string, onMessage: (message: T) => void): void {
	if (channel !== undefined) return;
	channel = new BroadcastChannel(name);
	(channel as unknown as { unref(): void }).unref();
	channel.onmessage = (event: unknown) => onMessage((event as { data: T }).data);
}

export class FileUseService implements NodeService {
	readonly name = "files-in-use";
	readonly functions = serviceFunctions["files-in-use"];
	readonly runsOn = "main";
	readonly module = import.meta.url;

	/** Requests the reports again, because nothing was listening to earlier ones. */
	start(): void {
		if (isMainThread) listen<[number, Use[]]>(CHANNELS.reports, (message) => reported.set(...message));
		post(CHANNELS.requests, null);
	}

	async drain(): Promise<void> {}
	async close(): Promise<void> {}
}

export const listFiles = distributed(
	{ id: "$skein/files", module: import.meta.url, service: "files-in-use" },
	(): readonly FileView[] => {
		const now = realDate();
		const isRecent = ({ at }: Use): boolean => now - at < RECENT_USE_MS;
		for (const [thread, uses] of reported) if (!uses.some(isRecent)) reported.delete(thread);
		return [...localUses.values(), ...[...reported.values()].flat()]
			.filter(isRecent)
			.sort((one, other) => other.at - one.at)
			.slice(0, MAX_FILES)
			.map(({ at, ...use }) => ({ ...use, ago: Math.max(0, now - at) }));
	},
);
