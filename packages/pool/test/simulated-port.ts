/** A port between two threads that exist only in a test. A posted message waits until the test delivers it. */
import type { ChannelMessage } from "../src/frame-receiver.js";

type OnMessage = (message: ChannelMessage) => void;

export class SimulatedPort {
	/** Messages that the other side posted and that were not taken. */
	readonly inbox: ChannelMessage[] = [];
	isClosed = false;
	readonly #peer: SimulatedPort;
	#onMessage: OnMessage | undefined;
	/** True while one side must not be interrupted. The other side then does not poll the ring. */
	static #isBusy = false;
	#posted = 0;

	constructor(peer?: SimulatedPort) {
		this.#peer = peer ?? new SimulatedPort(this);
	}

	/** The other end. */
	get peer(): SimulatedPort {
		return this.#peer;
	}

	on(event: string, listener: OnMessage): this {
		if (event === "message") this.#onMessage = listener;
		return this;
	}

	/** As between real threads, the sender can no longer use what it transferred. */
	postMessage(message: ChannelMessage, transfer: ArrayBuffer[] = []): void {
		const arrived = structuredClone(message, { transfer });
		if (message !== null) this.#letPeerLook();
		if (!this.isClosed && !this.#peer.isClosed) this.#peer.inbox.push(arrived);
	}

	/**
	 * A receiver that is awake may poll the ring after its sender has written there and before the message
	 * arrives. Here this happens every second time.
	 */
	#letPeerLook(): void {
		this.#posted += 1;
		if (this.#posted % 2 === 0 || this.isClosed || this.#peer.isClosed) return;
		SimulatedPort.busy(() => this.#peer.#onMessage?.(null));
	}

	/** Runs work during which no other side polls the ring. Does nothing if such work is already running. */
	static busy(work: () => void): void {
		if (SimulatedPort.#isBusy) return;
		SimulatedPort.#isBusy = true;
		work();
		SimulatedPort.#isBusy = false;
	}

	/** Does what `receiveMessageOnPort` does. */
	take(): { message: ChannelMessage } | undefined {
		const message = this.inbox.shift();
		return message === undefined ? undefined : { message };
	}

	/** Lets the event loop of this side turn: its listener gets the first waiting message. */
	deliver(): void {
		const first = this.take();
		if (first !== undefined && !this.isClosed) this.#onMessage?.(first.message);
	}

	ref(): void {}

	unref(): void {}

	close(): void {
		this.isClosed = true;
	}
}

/** Replaces the class of `node:worker_threads`. */
export class SimulatedChannel {
	readonly port1: SimulatedPort = new SimulatedPort();
	readonly port2: SimulatedPort = this.port1.peer;
}
