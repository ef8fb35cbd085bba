/** Inspects the processes that use a mount, through /proc. Processes outside this container are not visible. */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { posix } from "node:path";
import type { Inode } from "./inodes.js";

/** SIGCHLD, SIGCONT, SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU, SIGURG and SIGWINCH. */
const NON_FATAL_SIGNALS = [17, 18, 19, 20, 21, 22, 23, 28].reduce(
	(mask, number) => mask | (1n << BigInt(number - 1)),
	0n,
);

/**
 * Whether a pending signal will terminate the thread. The kernel interrupts a request for every signal, even one that
 * the program handles or ignores.
 */
export function hasFatalSignal(thread: number): boolean {
	const status = readOrEmpty(`/proc/${thread}/status`);
	const maskOf = (name: string): bigint =>
		BigInt(`0x${new RegExp(`^${name}:\\s*([0-9a-f]+)$`, "m").exec(status)?.[1] ?? 0}`);
	const pending = maskOf("SigPnd") | maskOf("ShdPnd");
	return (pending & ~(maskOf("SigBlk") | maskOf("SigIgn") | maskOf("SigCgt") | NON_FATAL_SIGNALS)) !== 0n;
}

/** The process to which a thread belongs, or 0. */
export const pidOf = (thread: number): number =>
	Number(/^Tgid:\s*(\d+)$/m.exec(readOrEmpty(`/proc/${thread}/status`))?.[1] ?? 0);

/** Whether the kernel is closing the files of a process that a signal has killed. Field 52 is the exit status. */
export function wasKilled(thread: number): boolean {
	const fields = readOrEmpty(`/proc/${thread}/stat`)
		.replace(/^.*\) /s, "")
		.split(" ");
	return (Number(fields[52 - 3] ?? 0) & 0x7f) !== 0;
}

export const childrenOf = (thread: number): number[] =>
	(readOrEmpty(`/proc/${thread}/task/${thread}/children`).match(/\d+/g) ?? []).map(Number);

/** Whether a process has the file open for writing. This must not access the mount, which could not reply. */
export function isWriting(thread: number, { number, path }: Inode): boolean {
	const name = `/${posix.basename(path)}`;
	return orElse<string[]>([], () => readdirSync(`/proc/${thread}/fd`)).some((file) => {
		if (!orElse("", () => readlinkSync(`/proc/${thread}/fd/${file}`)).endsWith(name)) return false;
		const info = readOrEmpty(`/proc/${thread}/fdinfo/${file}`);
		const flags = Number.parseInt(/^flags:\s*(\d+)$/m.exec(info)?.[1] ?? "0", 8);
		// Linux reports the inode number since version 5.14.
		return (flags & 3) !== 0 && Number(/^ino:\s*(\d+)$/m.exec(info)?.[1] ?? number) === number;
	});
}

const readOrEmpty = (path: string): string => orElse("", () => readFileSync(path, "utf8"));

/** The process may have exited, or closed the file. */
function orElse<T>(fallback: T, read: () => T): T {
	try {
		return read();
	} catch {
		return fallback;
	}
}
