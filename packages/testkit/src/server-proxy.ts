/** A TCP proxy in front of a server on loopback, with which a test breaks single connections. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

export interface ProxiedConnection {
	/** The socket to the client. Pausing it delays what the client sends. */
	readonly near: Socket;
	/** The socket to the server. */
	readonly far: Socket;
}

/** A message of a client that the proxy has not forwarded. Nothing more passes on its connection, not even a close. */
export interface HeldMessage extends ProxiedConnection {
	readonly message: Buffer;
}

export interface ServerProxy {
	/** The server's address with the proxy's port. */
	readonly uri: string;
	/** All connections so far, the oldest first. */
	readonly connections: readonly ProxiedConnection[];
	/** How many times a client has sent something. */
	readonly writes: number;
	/** Holds back the next message with this text. */
	hold(text: string): Promise<HeldMessage>;
	/** Stops forwarding on the open connections, and resolves with the first message that is dropped. New connections work. */
	silence(): Promise<HeldMessage>;
	/** Sends new connections to another server. */
	redirect(uri: string): void;
}

/** @param onFinished gets the function that closes the proxy and its connections, as vitest's `onTestFinished` does */
export async function startProxy(uri: string, onFinished: (close: () => void) => void): Promise<ServerProxy> {
	const url = new URL(uri);
	let port = Number(url.port);
	let writes = 0;
	let trap: { readonly text: string; readonly onHeld: (held: HeldMessage) => void } | undefined;
	const connections: ProxiedConnection[] = [];
	const silent = new Map<Socket, (held: HeldMessage) => void>();
	const server = createServer({ noDelay: true }, (near) => {
		const far = connect({ port, host: "127.0.0.1", noDelay: true });
		connections.push({ near, far });
		// A close follows each error.
		near.on("error", () => undefined).on("close", () => silent.has(near) || far.end());
		far.on("error", () => undefined).on("close", () => silent.has(near) || near.end());
		far.on("data", (message) => silent.has(near) || near.write(message));
		near.on("data", (message: Buffer) => {
			writes += 1;
			if (trap !== undefined && message.includes(trap.text)) {
				silent.set(near, trap.onHeld);
				trap = undefined;
			}
			const onHeld = silent.get(near);
			if (onHeld === undefined) far.write(message);
			else onHeld({ near, far, message });
		});
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	onFinished(() => {
		for (const { near, far } of connections) for (const socket of [near, far]) socket.destroy();
		server.close();
	});
	url.port = String((server.address() as AddressInfo).port);
	return {
		uri: url.href,
		connections,
		get writes() {
			return writes;
		},
		hold: (text) =>
			new Promise((onHeld) => {
				trap = { text, onHeld };
			}),
		silence: () =>
			new Promise((onHeld) => {
				for (const { near } of connections) silent.set(near, onHeld);
			}),
		redirect(other) {
			port = Number(new URL(other).port);
		},
	};
}
