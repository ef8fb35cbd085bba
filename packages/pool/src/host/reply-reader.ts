/** Reads the frames that a thread sends to its node, in order, from the ring and from the port. */
import type { MessagePort } from "node:worker_threads";
import { type Frame, nextTurn } from "@skein/kernel";
import { type ChannelMessage, FrameReceiver } from "../frame-receiver.js";
import type { FrameSender } from "../frame-sender.js";
import { openRing, WORD } from "../ring/ring-memory.js";
import { RingReader } from "../ring/ring-reader.js";
import { SpinPolicy } from "../ring/spin-policy.js";
import { Spinner } from "../ring/spinner.js";

/** How many frames are read in one turn of the event loop, so that timers and sockets are served too. */
const MAX_FRAMES_PER_TURN = 4_096;
/** An asynchronous task reports its start before its result. */
const MAX_FRAMES_OF_LONE_CALL = 2;

export interface ReplyReaderOptions {
	readonly ring: SharedArrayBuffer;
	readonly port: MessagePort;
	/** The other direction of the channel. Each side notifies the other one when it has freed capacity. */
	readonly sender: FrameSender;
	readonly onFrame: (frame: Frame) => void;
	/** Called when everything that the thread has sent so far was processed. */
	readonly onTurn: () => void;
	/** Whether the other end is a thread of its own with at most one call. */
	readonly isLone: () => boolean;
}

export class ReplyReader {
	readonly #ring: RingReader;
	readonly #frames: FrameReceiver;
	readonly #spinner: Spinner;
	readonly #options: ReplyReaderOptions;

	constructor(options: ReplyReaderOptions) {
		const { port } = options;
		this.#options = options;
		this.#ring = new RingReader(openRing(options.ring));
		this.#frames = new FrameReceiver(this.#ring.memory, port);
		this.#spinner = new Spinner(this.#ring, this.read, new SpinPolicy());
		// The thread sends messages until it has seen that this side is awake.
		this.#ring.sleep();
		port.on("message", (message: ChannelMessage) => {
			this.#frames.receive(message);
			this.read();
		});
		port.unref();
	}

	get hasUnread(): boolean {
		return this.#ring.seen !== this.#ring.tail();
	}

	readonly read = (): void => {
		const { sender, onTurn, isLone } = this.#options;
		if (sender.closed) return;
		const ring = this.#ring;
		ring.wake();
		if (sender.blocked) sender.retry();
		let taken = 0;
		for (;;) {
			let all = true;
			for (const tail = ring.tail(); all && ring.seen !== tail; taken += 1) all = this.#readNext();
			if (ring.free()) sender.nudge();
			if (taken >= MAX_FRAMES_PER_TURN) {
				nextTurn(this.read);
				break;
			}
			const spins = all && taken <= MAX_FRAMES_OF_LONE_CALL && isLone() && this.#spinner.start();
			Atomics.store(ring.memory.words, WORD.spins, spins ? 1 : 0);
			// If a message is in flight, its arrival leads to the next read.
			if (spins || sender.closed || ring.sleep() || !all) break;
		}
		onTurn();
	};

	/** Returns false if the next frame is still being posted. */
	#readNext(): boolean {
		const ring = this.#ring;
		const at = ring.at(ring.seen);
		const next = ring.after(ring.seen);
		const frame = at < 0 ? undefined : this.#frames.take(at);
		if (at >= 0 && frame === undefined) return false;
		ring.seen = next;
		if (frame !== undefined) this.#options.onFrame(frame);
		ring.done(next);
		return true;
	}
}
