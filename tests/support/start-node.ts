/** Starts a node in its own process, as a user does. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";

export const CLI = fileURLToPath(new URL("../../node_modules/skein/bin/skein.js", import.meta.url));
/** The file that `--import skein/register` loads. */
export const REGISTER = new URL("../../node_modules/skein/dist/register.js", import.meta.url).href;
/** The arguments of `node` that run vitest in a project. It transforms a linked Skein, which can outlast its default timeouts. */
export const RUN_VITEST = [
	fileURLToPath(new URL("../../node_modules/vitest/vitest.mjs", import.meta.url)),
	"run",
	"--testTimeout=120000",
	"--hookTimeout=120000",
];
export const fixture = (name: string): string => fileURLToPath(new URL(`../e2e/fixtures/${name}`, import.meta.url));

export interface NodeProcess extends AsyncDisposable {
	readonly address: string;
	readonly child: ChildProcess;
	/** Ends the process at once, so that it cannot close its links. */
	kill(): Promise<void>;
	stop(): Promise<number | null>;
}

export async function startNode(name: string, transport: string, ...flags: string[]): Promise<NodeProcess> {
	const args = [
		"node",
		"--name",
		name,
		"--transport",
		transport,
		"--entry",
		fixture("functions.ts"),
		"--entry",
		fixture("streams.ts"),
		"--entry",
		fixture("logs.ts"),
		"--threads",
		"1",
	];
	const child = fork(CLI, [...args, ...flags], { stdio: ["ignore", "ignore", "inherit", "ipc"] });
	const exited = once(child, "exit") as Promise<[number | null]>;
	const address = await Promise.race([
		once(child, "message").then(([message]) => (message as { ready: string }).ready),
		exited.then(([code]) => Promise.reject(new Error(`node ${name} ended with ${String(code)}`))),
	]);
	const end = async (signal: NodeJS.Signals): Promise<number | null> => {
		if (child.exitCode === null && child.signalCode === null) child.kill(signal);
		return (await exited)[0];
	};
	return {
		address,
		child,
		kill: async () => {
			await end("SIGKILL");
		},
		stop: () => end("SIGTERM"),
		[Symbol.asyncDispose]: async () => {
			await end("SIGKILL");
		},
	};
}
