/**
 * Removes the socket file of a process that died without removing it.
 *
 * U1 A file is removed only if it is a socket, nobody responds on it, and it is still the same file that was checked.
 *    So if two processes find the same stale file, the second cannot remove the new socket of the first.
 * U2 A server refuses connections between `bind` and `listen`, so a new file is removed only if it still refuses a second later.
 */
import { lstatSync, type Stats, unlinkSync } from "node:fs";
import { connect } from "node:net";
import { platform } from "./platform.js";
import { keepAliveUntil, realClock, realDate } from "./real-world.js";
import { wait } from "./waiting.js";

/** How long a server may take from `bind` to `listen`, and how often it is probed meanwhile. */
const [STARTING_MS, RETRY_DELAY_MS] = [1_000, 50];

/** Says whether the path is free now, is used by a live listener, or has a file that is not ours to remove. */
export async function clearPath(path: string): Promise<"free" | "listened on" | "no socket"> {
	// A named pipe ends with its process.
	if (platform.isWindows) return (await acceptsConnections(path)) ? "listened on" : "free";
	const before = findFile(path);
	if (before === undefined) return "free";
	if (!before.isSocket()) return "no socket";
	const age = Math.abs(realDate() - before.ctimeMs);
	for (let left = STARTING_MS - age; ; left -= RETRY_DELAY_MS) {
		if (await acceptsConnections(path)) return "listened on";
		if (left <= 0) break;
		await keepAliveUntil(wait(realClock, RETRY_DELAY_MS));
	}
	const now = findFile(path);
	if (now === undefined) return "free";
	if (now.ino !== before.ino || now.ctimeMs !== before.ctimeMs) return "listened on";
	unlinkSync(path);
	return "free";
}

const findFile = (path: string): Stats | undefined => lstatSync(path, { throwIfNoEntry: false });

/** Only a plain refusal shows that nobody listens. After any other error there may be a listener that is only busy. */
function acceptsConnections(path: string): Promise<boolean> {
	return new Promise((resolve) => {
		const socket = connect({ path });
		socket.once("connect", () => {
			socket.destroy();
			resolve(true);
		});
		socket.once("error", (error: NodeJS.ErrnoException) =>
			resolve(error.code !== "ECONNREFUSED" && error.code !== "ENOENT"),
		);
	});
}
