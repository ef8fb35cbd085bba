/** Progress that cannot be written is lost. A full disk, a closed pipe or a closed terminal must not end the program. */
import { nextTurn } from "@skein/kernel";

const ignore = (): void => undefined;

/** Runs a function that writes to stderr. Later writes of the program itself fail as they would without a map. */
export function ignoringWriteErrors(write: () => void): void {
	const { stderr } = process;
	// The stream emits the error a few ticks after the write, also after one by `console`.
	if (!stderr.listeners("error").includes(ignore)) {
		stderr.on("error", ignore);
		nextTurn(() => stderr.off("error", ignore));
	}
	write();
}
