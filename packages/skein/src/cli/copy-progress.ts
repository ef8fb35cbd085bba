/** Shows the progress of `skein cp` on one line of a terminal. */
import type { CopyProgress } from "@skein/files";
import type { Clock } from "@skein/kernel";
import { writeBytes } from "./printing.js";

export interface ProgressLine {
	/** A `totalBytes` of 0 means that the size is unknown. */
	update(progress: CopyProgress): void;
	erase(): void;
}

const REDRAW_MS = 100;
const ERASE_LINE = "\r\x1b[K";

export function createProgressLine(
	terminal: { readonly columns: number; write(text: string): unknown },
	clock: Pick<Clock, "now">,
): ProgressLine {
	let startedAt: number | undefined;
	let drawnAt = Number.NEGATIVE_INFINITY;
	return {
		update(progress) {
			const now = clock.now();
			if (now - drawnAt < REDRAW_MS) return;
			startedAt ??= now;
			drawnAt = now;
			// A line that wraps could not be erased.
			terminal.write(ERASE_LINE + describe(progress, (now - startedAt) / 1_000).slice(0, (terminal.columns || 80) - 1));
		},
		erase() {
			if (startedAt !== undefined) terminal.write(ERASE_LINE);
		},
	};
}

function describe({ files, totalFiles, bytes, totalBytes }: CopyProgress, seconds: number): string {
	const share = totalBytes === 0 ? "" : ` of ${writeBytes(totalBytes)} (${Math.floor((100 * bytes) / totalBytes)}%)`;
	const count = totalFiles === 1 ? "" : `, ${files} of ${totalFiles} files`;
	const speed = seconds === 0 ? "" : `, ${writeBytes(bytes / seconds)}/s`;
	return writeBytes(bytes) + share + count + speed;
}
