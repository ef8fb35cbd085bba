/** Stops a command that serves mounts, so that no signal ends it before its unstored files are saved. */
import { constants } from "node:os";
import { realClock } from "@skein/kernel";
import { exitIfUnread } from "./standard-output.js";
import { printError } from "./terminal.js";

/** A stop that takes longer than this says so. */
const NOTICE_AFTER_MS = 1_000;

export class MountStop {
	/** 1 if a mount has ended with files that are not stored. */
	#exitCode = 0;
	#stop: (() => void) | undefined;
	#isNoticeShown = false;

	constructor() {
		for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => this.#receive(signal));
		// A lost message must not end a mount: its programs would keep writing, into the directory beneath it.
		for (const stream of [process.stdout, process.stderr])
			stream.removeAllListeners("error").on("error", () => undefined);
	}

	readonly onUnstored = (): void => {
		this.#exitCode = 1;
	};

	/** Resolves at the next signal. Before this is called, a signal ends the process at once. */
	async requested(): Promise<void> {
		await new Promise<void>((stop) => {
			this.#stop = stop;
		});
		realClock.schedule(NOTICE_AFTER_MS, () => {
			this.#isNoticeShown = true;
			printError("stopping: waiting for requests in flight. Ctrl-C stops at once, and saves unstored files");
		});
	}

	/** Call it when all mounts have ended. Returns the command's exit code. */
	finish(): number {
		exitIfUnread([process.stdout, process.stderr]);
		return this.#exitCode;
	}

	/** `timeout`, npm and a closing terminal send their signal twice. Mounts save their files when the process exits. */
	#receive(signal: "SIGINT" | "SIGTERM" | "SIGHUP"): void {
		if (this.#stop === undefined || (signal === "SIGINT" && this.#isNoticeShown))
			process.exit(128 + constants.signals[signal]);
		this.#stop();
	}
}
