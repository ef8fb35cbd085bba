/** Starts each server in a process of its own, and connects its clients from this one. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { connect } from "skein/client";
import { WebSocket } from "ws";
import { createProject } from "../harness/earlier-commit.js";
import type { Room } from "./room.js";

export interface Contender {
	say(count: number, text: string): Promise<number>;
	residentBytes(): Promise<number>;
	/** Opens a further connection, and resolves when it listens. */
	listen(onEvent: (event: unknown) => void): Promise<unknown>;
	stop(): Promise<void>;
}

// Both clients use the same WebSocket, on any version of Node.js.
Object.assign(globalThis, { WebSocket });

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

export async function startSkein(): Promise<Contender> {
	const directory = createProject(pathOf("../../.."), [pathOf("../../src/sockets/room.ts")]);
	writeFileSync(join(directory, "package.json"), '{ "name": "bench", "type": "module" }');
	const exposed = ["say", "residentBytes"].flatMap((method) => ["--expose-actor", `bench/Room#${method}`]);
	const args = ["gateway", "--entry", "room.ts", "--http", "127.0.0.1:0", "--threads", "1", ...exposed];
	const { url, kill } = await startServer(join(directory, "node_modules/skein/bin/skein.js"), args, directory);
	const clients = [connect(url)];
	const { say, residentBytes } = clients[0]!.actor<Room>("bench/Room", "lobby");
	return {
		say,
		residentBytes,
		listen(onEvent) {
			clients.push(connect(url));
			const events = clients.at(-1)!.events("bench/Room", "lobby");
			void (async () => {
				for await (const event of events) onEvent(event);
			})();
			return events.ready;
		},
		async stop() {
			for (const client of clients) client.close();
			await kill();
			rmSync(directory, { recursive: true });
		},
	};
}

export async function startPlain(): Promise<Contender> {
	const { url, kill } = await startServer(pathOf("plain-server.js"), [], ".");
	let respond: (result: number) => void;
	const caller = new WebSocket(url).on("message", (data) => respond(JSON.parse(String(data))));
	await once(caller, "open");
	const sockets = [caller];
	const call = (...message: unknown[]) =>
		new Promise<number>((resolve) => {
			respond = resolve;
			caller.send(JSON.stringify(message));
		});
	return {
		say: (count, text) => call("say", count, text),
		residentBytes: () => call("residentBytes"),
		listen(onEvent) {
			sockets.push(new WebSocket(`${url}/events`).on("message", (data) => onEvent(JSON.parse(String(data)))));
			return once(sockets.at(-1)!, "open");
		},
		async stop() {
			for (const socket of sockets) socket.terminate();
			await kill();
		},
	};
}

async function startServer(file: string, args: string[], cwd: string) {
	const env = { ...process.env, SKEIN_GATEWAY_MESSAGES_PER_SECOND: "0" };
	const child = fork(file, args, { cwd, env, stdio: ["ignore", "ignore", "inherit", "ipc"] });
	const ended = once(child, "exit");
	const kill = (): Promise<unknown> => {
		child.kill("SIGKILL");
		return ended;
	};
	process.once("exit", kill);
	const [message] = await Promise.race([once(child, "message"), ended]);
	if (message?.ready === undefined) throw new Error(`${file} did not start`);
	return { url: message.ready as string, kill };
}
