/** Starts a `skein node` with one thread on a Unix socket, as a user does. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { createSocketDirectory } from "./socket-directory.js";

const skein = fileURLToPath(new URL("bin/skein.js", import.meta.resolve("skein/package.json")));
const functions = fileURLToPath(new URL("../functions.js", import.meta.url));

export interface NodeProcess {
	readonly address: string;
	readonly pid: number;
	close(): Promise<void>;
}

export async function startNode(threads = 1): Promise<NodeProcess> {
	const directory = createSocketDirectory();
	const args = [
		skein,
		"node",
		"--entry",
		functions,
		"--transport",
		`unix://${directory.path("node")}`,
		"--threads",
		String(threads),
	];
	const child = spawn(process.execPath, args, { stdio: ["ignore", "ignore", "inherit", "ipc"] });
	const [{ ready }] = (await once(child, "message")) as [{ ready: string }];
	return {
		address: ready,
		pid: child.pid!,
		close: async () => {
			const ended = once(child, "close");
			child.kill("SIGTERM");
			await ended;
			directory.close();
		},
	};
}
