/**
 * Sends SIGTERM to Skein's own processes. Windows has no signals between processes: `kill` ends one at once. So there each
 * process listens on a named pipe, and emits the event itself.
 */
import type { ChildProcess } from "node:child_process";
import { connect, createServer } from "node:net";
import { platform, socketEndpoint } from "@skein/kernel";

const pipeOf = (pid: number): string => socketEndpoint(`/skein/stop/${pid}`);

/** Lets this process receive what `sendStop` sends. As with the signal, it ends if it has no listener. */
export function receiveStop(): void {
	if (!platform.isWindows) return;
	const server = createServer((socket) => {
		socket.unref().on("error", () => socket.destroy());
		// Other users can connect to a pipe, but cannot write to it.
		socket.once("data", () => process.emit("SIGTERM", "SIGTERM") || process.kill(process.pid, "SIGTERM"));
	});
	server.on("error", ({ message }) =>
		process.emitWarning(`this process cannot be asked to stop gracefully: ${message}`, "SkeinWarning"),
	);
	server.listen({ path: pipeOf(process.pid), exclusive: true }).unref();
}

/** Resolves with false if there is no such process, or if on Windows it has not called `receiveStop`. */
export async function sendStop(pid: number): Promise<boolean> {
	try {
		if (platform.isWindows) await writeTo(pipeOf(pid));
		else process.kill(pid, "SIGTERM");
		return true;
	} catch (error) {
		if (/^E(?:SRCH|NOENT|PIPE|OF)$/.test(Object(error).code)) return false;
		throw error;
	}
}

/** Asks a child process to stop. One that cannot be asked is ended. */
export function stopChild(child: ChildProcess): void {
	const kill = (): boolean => child.kill("SIGTERM");
	if (platform.isWindows && child.pid !== undefined) sendStop(child.pid).then((isSent) => isSent || kill(), kill);
	else kill();
}

/** Connecting to a pipe times out by itself, and the write fits into its buffer even if the reader is blocked. */
const writeTo = (pipe: string): Promise<void> =>
	new Promise((resolve, reject) => {
		const socket = connect(pipe, () =>
			socket.write("stop", (error) => {
				socket.unref();
				if (!error) resolve();
			}),
		);
		socket.on("error", reject);
	});
