/**
 * Tells people which files the programs of a node have read or written lately, in which thread, and how much.
 *
 * U1  a worker thread tells the program's own thread at most once a second, so it may be busy when somebody asks.
 * U2  the name, the password and the query of an address are left out, because they may be secret.
 */
import { BroadcastChannel, isMainThread, threadId } from "node:worker_threads";
import { realClock, realDate } from "@skein/kernel";
import { distributed, findCurrentTask, type NodeService, serviceFunctions } from "@skein/runtime/seam";

export interface FileView {
	/** Several nodes of one process tell of the same use with the same id. */
	readonly id: string;
	readonly address: string;
	/** The bytes that were read and written. */
	readonly read: number;
	readonly written: number;
	/** The milliseconds since it was used last. */
	readonly ago: number;
	/** The worker thread. Absent for the program's own thread. */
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

/** In milliseconds. */
const LATELY = 300_000;
const PAUSE = 1_000;
/** The most files that a thread remembers, and that a node lists. */
const MAX_FILES = 200;
const NAME = "skein.files";

const own = new Map<string, Use>();
/** What worker threads have told, by their numbers. */
const told = new Map<number, readonly Use[]>();
let channel: BroadcastChannel | undefined;
let toldAt = Number.NEGATIVE_INFINITY;
let isPlanned = false;

export function noteUse(address: string, what: "read" | "written", bytes: number): void {
	const use = own.get(address) ?? begin(address);
	use[what] += bytes;
	use.at = realDate();
	if (isMainThread || isPlanned) return;
	const left = toldAt + PAUSE - use.at;
	if (left <= 0) tell();
	else {
		isPlanned = true;
		realClock.schedule(left, tell);
	}
}

function begin(address: string): Use {
	if (own.size >= MAX_FILES) {
		const oldest = [...own].sort(([, one], [, other]) => one.at - other.at).slice(0, MAX_FILES / 2);
		for (const [key] of oldest) own.delete(key);
	}
	const node = findCurrentTask()?.node;
	const where = { ...(!isMainThread && { thread: threadId }), ...(node !== undefined && { node }) };
	const use = { id: crypto.randomUUID(), address: withoutSecrets(address), read: 0, written: 0, at: 0, ...where };
	own.set(address, use);
	if (!isMainThread) open();
	return use;
}

/** @param address one address, or several with commas in between */
const withoutSecrets = (address: string): string =>
	address.replace(/\/\/[^/\s]*@/g, "//").replace(/(https?:\/\/[^?#]*?)[?#].*?(?=, \w+:|$)/gi, "$1");

function tell(): void {
	isPlanned = false;
	toldAt = realDate();
	open().postMessage([threadId, [...own.values()]]);
}

/** The program's own thread asks with a message that is no list. */
function open(): BroadcastChannel {
	if (channel !== undefined) return channel;
	channel = new BroadcastChannel(NAME);
	(channel as unknown as { unref(): void }).unref();
	channel.onmessage = (message: unknown) => {
		const { data } = message as { data: [number, Use[]] | null };
		if (data === null) {
			if (own.size > 0) tell();
		} else if (isMainThread) told.set(...data);
	};
	return channel;
}

export class FileUseService implements NodeService {
	readonly name = "files-in-use";
	readonly functions = serviceFunctions["files-in-use"];
	readonly runsOn = "main";
	readonly module = import.meta.url;

	/** Nobody has heard what threads told before. */
	start(): void {
		open().postMessage(null);
	}

	async drain(): Promise<void> {}
	async close(): Promise<void> {}
}

export const listFiles = distributed(
	{ id: "$skein/files", module: import.meta.url, service: "files-in-use" },
	(): readonly FileView[] => {
		const now = realDate();
		const isLate = ({ at }: Use): boolean => now - at < LATELY;
		for (const [thread, uses] of told) if (!uses.some(isLate)) told.delete(thread);
		return [...own.values(), ...[...told.values()].flat()]
			.filter(isLate)
			.sort((one, other) => other.at - one.at)
			.slice(0, MAX_FILES)
			.map(({ at, ...use }) => ({ ...use, ago: Math.max(0, now - at) }));
	},
);
