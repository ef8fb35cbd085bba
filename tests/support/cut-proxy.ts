/**
 * A proxy for a TCP server that a test can cut and heal. For a process that uses it, a cut looks like the loss of the
 * network.
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket, type TcpNetConnectOpts } from "node:net";

export interface CutProxy {
	readonly port: number;
	/**
	 * With `ended`, connections end on both sides, and new ones end at once. With `silent`, no bytes pass any more and
	 * nobody is notified. New connections are accepted, and are silent, too.
	 */
	cut(how: "ended" | "silent"): void;
	/** Lets everything pass that was held back, if its connection still exists. */
	heal(): void;
	close(): void;
}

/**
 * @param target a port of 127.0.0.1, or the address of a server elsewhere
 * @param bytesPerSecond limits what the server sends on each connection. Default: no limit
 */
export async function startCutProxy(target: number | TcpNetConnectOpts, bytesPerSecond?: number): Promise<CutProxy> {
	let state: "whole" | "ended" | "silent" = "whole";
	const sockets = new Set<Socket>();
	/** The connections that were accepted during the cut. */
	const waiting = new Set<Socket>();
	const server = createServer((near) => {
		track(near);
		if (state === "whole") pair(near);
		else if (state === "silent") waiting.add(near);
		else near.destroy();
	});
	server.listen(0, "127.0.0.1");
	await once(server, "listening");

	function track(socket: Socket): void {
		sockets.add(socket);
		socket.on("error", () => {});
		socket.on("close", () => {
			sockets.delete(socket);
			waiting.delete(socket);
		});
	}

	function pair(near: Socket): void {
		const far = connect(typeof target === "number" ? { port: target, host: "127.0.0.1" } : target);
		track(far);
		for (const [from, to] of [
			[near, far],
			[far, near],
		] as const) {
			from.setNoDelay(true);
			from.on("data", (bytes) => void to.write(bytes));
			from.on("close", () => to.destroy());
			from.on("end", () => to.end());
		}
		if (bytesPerSecond !== undefined)
			far.on("data", ({ length }) => {
				far.pause();
				setTimeout(() => state === "whole" && far.resume(), (1_000 * length) / bytesPerSecond);
			});
	}

	return {
		port: (server.address() as AddressInfo).port,
		cut(how) {
			state = how;
			for (const socket of sockets) {
				if (how === "silent") socket.pause();
				else socket.destroy();
			}
		},
		heal() {
			state = "whole";
			for (const socket of waiting) pair(socket);
			waiting.clear();
			for (const socket of sockets) socket.resume();
		},
		close() {
			server.close();
			for (const socket of sockets) socket.destroy();
		},
	};
}
