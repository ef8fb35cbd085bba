/**
 * Draws the bars of a process on its terminal. Only the main thread draws, also for the maps of its tasks.
 *
 * B1  The bars are below the cursor, which stays where other output left it. So drawing never erases other output, whoever
 *     writes it, even if its line has not ended.
 * B2  The program and its tasks erase the bars before they write. The next frame draws them again.
 * B3  Nothing here keeps the process alive, and no mode of the terminal stays changed between two writes.
 */
import { markExitOnly, realClock, type Timer } from "@skein/kernel";
import { ERASE_BELOW, isNodeOfRun, setBarFlag } from "./progress-flag.js";
import { ignoringWriteErrors } from "./progress-output.js";
import type { ProgressRecord } from "./progress-record.js";
import { formatBar } from "./progress-text.js";

const FRAME_MS = 100;
const MAX_BARS = 10;

/** Moves down one line in the same column, and scrolls at the bottom of the screen. */
const INDEX = "\x1bD";
/** Saves the cursor and turns off wrapping, because a name may have wide characters. */
const ENTER = "\x1b7\x1b[?7l";
const LEAVE = "\x1b[?7h\x1b8";

/** The nodes of `skein run` share the terminal with their program, and would draw over its bars. */
export const canDrawBar = (): boolean => process.stderr.isTTY === true && process.env.TERM !== "dumb" && !isNodeOfRun();

const writeToTerminal = (text: string): void => ignoringWriteErrors(() => process.stderr.write(text));

/** Undefined while there are no bars. */
let screen: BarScreen | undefined;

export function showBar(map: ProgressRecord): void {
	screen ??= new BarScreen();
	screen.maps.add(map);
	if (screen.maps.size === 1) screen.draw();
}

export function hideBar(map: ProgressRecord): void {
	if (screen?.maps.delete(map) === true && screen.maps.size === 0) closeScreen();
}

function closeScreen(): void {
	screen?.close();
	screen = undefined;
}

/** Erases the bars before the shell prints its prompt over them. The signal then has its usual effect. */
function onInterrupt(): void {
	if (process.listenerCount("SIGINT") > 0) screen?.erase();
	else {
		closeScreen();
		process.kill(process.pid, "SIGINT");
	}
}

class BarScreen {
	readonly maps = new Set<ProgressRecord>();
	readonly #restores: readonly (() => void)[];
	#timer: Timer | undefined;
	#isDrawn = false;

	constructor() {
		setBarFlag(true);
		this.#restores = [process.stdout, process.stderr].flatMap((stream) =>
			stream.isTTY ? [beforeEachWrite(stream, () => this.erase())] : [],
		);
		process.on("exit", closeScreen);
		// It is removed before the program's own listeners run, because some of them act only if they are the last one.
		process.prependOnceListener("SIGINT", markExitOnly(onInterrupt));
	}

	readonly draw = (): void => {
		// A terminal that does not know its size reports 0.
		const width = (process.stderr.columns || 80) - 1;
		const height = Math.max(1, Math.min(MAX_BARS, (process.stderr.rows || 24) - 2));
		const shown = this.maps.size > height ? Math.max(1, height - 1) : height;
		const lines = [...this.maps].slice(0, shown).map((map) => formatBar(map.read(), width));
		if (shown < height) lines.push(`and ${this.maps.size - shown} more maps`.slice(0, width));
		const scroll = `${INDEX.repeat(lines.length)}\x1b[${lines.length}A`;
		this.#isDrawn = false;
		writeToTerminal(`${ERASE_BELOW}${scroll}${ENTER}\r\n${lines.join("\r\n")}${LEAVE}`);
		this.#isDrawn = true;
		this.#timer = realClock.schedule(FRAME_MS, this.draw);
	};

	erase(): void {
		if (!this.#isDrawn) return;
		this.#isDrawn = false;
		writeToTerminal(ERASE_BELOW);
	}

	close(): void {
		this.#timer?.cancel();
		this.erase();
		setBarFlag(false);
		for (const restore of this.#restores) restore();
		process.off("exit", closeScreen).off("SIGINT", onInterrupt);
	}
}

/** Returns a function that removes the hook, unless other code has wrapped it in the meantime. */
function beforeEachWrite(stream: NodeJS.WriteStream, hook: () => void): () => void {
	const { write } = stream;
	const hooked = (...args: unknown[]): boolean => {
		hook();
		return Reflect.apply(write, stream, args);
	};
	stream.write = hooked;
	return () => {
		if (stream.write === hooked) stream.write = write;
	};
}
