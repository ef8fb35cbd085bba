/** Commands print their tables, times and sizes with these functions. */
import { type NodeView, realClock, wait } from "@skein/kernel";
import { exitOnOutputError } from "./standard-output.js";
import { stopRequested } from "./stop-requested.js";
import { plainText, print } from "./terminal.js";

/** Prints rows as a table. */
export function printTable(
	rows: readonly Readonly<Record<string, string>>[],
	printLine: (line: string) => void = print,
): void {
	const [first] = rows;
	if (first === undefined) return;
	const names = Object.keys(first);
	const shown = rows.map((row) => names.map((name) => plainText(row[name] ?? "")));
	const widths = names.map((name, at) => shown.reduce((max, cells) => Math.max(max, cells[at]!.length), name.length));
	const line = (cells: readonly string[]): string =>
		cells
			.map((cell, at) => cell.padEnd(widths[at]!))
			.join("  ")
			.trimEnd();
	printLine(line(names.map((name) => name.toUpperCase())));
	for (const cells of shown) printLine(line(cells));
}

export const truncate = (text: string, maxLength = 60): string =>
	text.length > maxLength ? `${text.slice(0, maxLength - 1)}…` : text;

export function writeTime(milliseconds: number): string {
	if (milliseconds < 1) return milliseconds > 0 ? "<1ms" : "0";
	if (milliseconds < 999.5) return `${Math.round(milliseconds)}ms`;
	const seconds = milliseconds / 1000;
	if (seconds < 59.95) return `${seconds.toFixed(1)}s`;
	const whole = Math.round(seconds);
	if (whole < 3600) return `${Math.floor(whole / 60)}m${two(whole % 60)}s`;
	return `${Math.floor(whole / 3600)}h${two(Math.floor(whole / 60) % 60)}m`;
}

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

export function writeBytes(bytes: number): string {
	const step = Math.min(UNITS.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
	const amount = bytes / 1024 ** step;
	return `${amount < 10 && step > 0 ? amount.toFixed(1) : Math.round(amount)} ${UNITS[step]}`;
}

const two = (value: number): string => String(value).padStart(2, "0");

const GIB = 2 ** 30;

/** What calls hold of a node, as `12/64`: of its memory in GiB, and of its GPUs. */
export const writeHeld = ({
	capacity,
	free,
}: Pick<NodeView, "capacity" | "free">): Record<"memory" | "gpus", string> => ({
	memory: share(free.memory, capacity.memory, GIB, " GiB"),
	gpus: share(free.gpu, capacity.gpu, 1, ""),
});

function share(free = 0, all = 0, unit: number, name: string): string {
	const write = (amount: number): string => String(Math.round((amount / unit) * 10) / 10);
	return all === 0 ? "-" : `${write(all - free)}/${write(all)}${name}`;
}

const REFRESH_MS = 1_000;
/** Clears the screen and moves the cursor to the top left. */
const HOME = "\x1b[H\x1b[J";

/**
 * Shows something once, or every second until the command is stopped: in place on a terminal, one below the other elsewhere.
 * @param show returns the exit code
 */
export async function eachSecond(isRepeated: boolean, show: () => Promise<number>): Promise<number> {
	if (!isRepeated) return show();
	exitOnOutputError();
	let isOver = false;
	const stop = stopRequested().then(() => {
		isOver = true;
	});
	if (process.stdout.isTTY) process.stdout.write(HOME);
	let code = await show();
	while (!isOver) {
		await Promise.race([stop, wait(realClock, REFRESH_MS)]);
		if (isOver) break;
		if (process.stdout.isTTY) process.stdout.write(HOME);
		code = await show();
	}
	return code;
}
