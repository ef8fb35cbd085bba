/** Runs a command on a real pseudo-terminal, and shows what a terminal emulator makes of its output. */
import type { ChildProcess } from "node:child_process";
import xterm from "@xterm/headless";
import { runCommand } from "./run-command.js";

export interface OpenTerminal extends AsyncDisposable {
	/** The text on the screen and above it, without empty lines at the end. */
	text(): string;
	type(keys: string): void;
	/** Resolves when the command has ended and the screen is up to date. `output` has the bytes that it wrote. */
	readonly ended: Promise<{ readonly code: number | null; readonly output: string }>;
}

export interface TerminalOptions {
	readonly cwd: string;
	readonly env?: NodeJS.ProcessEnv;
	readonly columns?: number;
	readonly rows?: number;
}

export function openTerminal(args: readonly string[], options: TerminalOptions): OpenTerminal {
	const { cwd, env, columns = 80, rows = 24 } = options;
	const screen = new xterm.Terminal({ cols: columns, rows, allowProposedApi: true });
	const quoted = args.map((arg) => `'${arg.replaceAll("'", "'\\''")}'`).join(" ");
	const command = `stty cols ${columns} rows ${rows}; exec ${quoted}`;
	let child: ChildProcess | undefined;
	let shown = 0;
	const ended = runCommand("script", ["--quiet", "--return", "--command", command, "/dev/null"], {
		cwd,
		env: { TERM: "xterm-256color", SHELL: "/bin/sh", NO_COLOR: "1", FORCE_COLOR: undefined, ...env },
		hasInput: true,
		onStart: (started) => {
			child = started;
		},
		onOutput: (all) => {
			screen.write(all.slice(shown));
			shown = all.length;
		},
	}).then(async ({ code, stdout }) => {
		await new Promise<void>((resolve) => screen.write("", resolve));
		return { code, output: stdout };
	});
	return {
		text() {
			const { active } = screen.buffer;
			const lines = Array.from({ length: active.length }, (_, row) => active.getLine(row)!.translateToString(true));
			return lines.join("\n").trimEnd();
		},
		type: (keys) => void child!.stdin!.write(keys),
		ended,
		async [Symbol.asyncDispose]() {
			// The command gets SIGHUP when its terminal is gone.
			child!.kill("SIGKILL");
			await ended;
		},
	};
}
