/**
 * The port of a channel under Bun. There, a `MessagePort` is not thread-safe: if both threads use it at once, it loses messages
 * or crashes the process. Messages between a worker and its parent are safe, so the channel uses those, marked with an id.
 */
import { MessageChannel, type MessagePort, parentPort } from "node:worker_threads";
import { platform } from "@skein/kernel";
import type { ChannelEnds } from "./channel-messages.js";
import type { ChannelMessage } from "./frame-receiver.js";

const ID = "skein.channel";

interface Envelope {
	readonly [ID]: number;
	readonly message: ChannelMessage;
}

interface Target {
	postMessage(envelope: Envelope, moved: ArrayBuffer[]): void;
}

/** The node's ends that are open, by their ids. */
const hostPorts = new Map<number, BunPort>();
let lastId = 0;

export interface ChannelPorts {
	/** Under Bun, it queues its messages until `connectHostPort` is called. */
	readonly host: MessagePort;
	readonly thread: Pick<ChannelEnds, "port" | "bunPort">;
}

/** Under Node.js, and within one thread, these are the ports of a `MessageChannel`. */
export function openPorts(isOwnThread: boolean): ChannelPorts {
	const { port1, port2 } = new MessageChannel();
	if (isOwnThread || !platform.isBun) return { host: port1, thread: { port: port2 } };
	lastId += 1;
	const id = lastId;
	const host = new BunPort(id, () => {
		hostPorts.delete(id);
		port1.close();
	});
	hostPorts.set(id, host);
	return { host: host as unknown as MessagePort, thread: { port: port2, bunPort: id } };
}

export function connectHostPort({ bunPort }: ChannelEnds, worker: Target): void {
	if (bunPort !== undefined) hostPorts.get(bunPort)?.connect(worker);
}

/** Called with each message of a worker. */
export function deliverToHostPort(data: unknown): void {
	if (isEnvelope(data)) hostPorts.get(data[ID])?.listener?.(data.message);
}

/** Returns the thread's end. */
export function openThreadPort({ port, bunPort }: ChannelEnds): MessagePort {
	if (bunPort === undefined) return port;
	const own = new BunPort(bunPort, () => port.close());
	own.connect(parentPort!);
	const intercept = (event: Event): void => {
		const { data } = event as MessageEvent;
		if (!isEnvelope(data)) return;
		// Piscina's listener would take the message for its own. Capturing listeners come before it.
		event.stopImmediatePropagation();
		own.listener?.(data.message);
	};
	(parentPort as unknown as EventTarget).addEventListener("message", intercept, { capture: true });
	return own as unknown as MessagePort;
}

const isEnvelope = (data: unknown): data is Envelope => typeof data === "object" && data !== null && ID in data;

/** Has the methods of a port that a channel uses. */
class BunPort {
	listener: ((message: ChannelMessage) => void) | undefined;
	readonly close: () => void;
	readonly #id: number;
	readonly #queued: [Envelope, ArrayBuffer[]][] = [];
	#target: Target | undefined;

	constructor(id: number, close: () => void) {
		this.#id = id;
		this.close = close;
	}

	connect(target: Target): void {
		this.#target = target;
		for (const [envelope, moved] of this.#queued.splice(0)) target.postMessage(envelope, moved);
	}

	postMessage(message: ChannelMessage, moved: ArrayBuffer[] = []): void {
		const envelope: Envelope = { [ID]: this.#id, message };
		if (this.#target !== undefined) this.#target.postMessage(envelope, moved);
		// As with a real port, the buffers are moved or copied at once.
		else this.#queued.push(structuredClone<[Envelope, ArrayBuffer[]]>([envelope, moved], { transfer: moved }));
	}

	on(_event: "message", listener: (message: ChannelMessage) => void): void {
		this.listener = listener;
	}

	unref(): void {}
}
