/** An end of an `ipc://` channel that uses the ring of another process, or of another thread, directly. */
import { threadId } from "node:worker_threads";
import { isAlive, SkeinError } from "@skein/kernel";
import { openRing } from "../ring/create-ring.js";
import type { Ring } from "../ring/ring.js";
import { END, enterRing, evictThread, openMemory, threadsIn, WORD } from "../ring/ring-memory.js";
import { type Connection, handshake, type PeerOptions } from "../socket/connect.js";
import { type MappedFile, type OtherMapping, openMapping } from "./map-file.js";
import { FOREIGN_THREAD_ID, HOST_PEER, isGone, ProcessDoorbell } from "./sharers.js";

export interface SharerOptions extends PeerOptions {
	readonly slots: number;
	readonly file: MappedFile;
}

export class Sharer {
	readonly ring: Ring;
	readonly #options: SharerOptions;
	readonly #mapping: OtherMapping;
	readonly #doorbell: ProcessDoorbell;

	/**
	 * It can be used at once, also by a function that blocks its thread. Returns undefined if this process cannot
	 * use the memory.
	 */
	static open(options: SharerOptions): Sharer | undefined {
		const mapping = openMapping(options.file);
		return mapping && new Sharer(options, mapping);
	}

	private constructor(options: SharerOptions, mapping: OtherMapping) {
		const { slots, of, file } = options;
		this.#options = options;
		this.#mapping = mapping;
		const { futex, ring: notify } = mapping;
		this.#doorbell = new ProcessDoorbell({ futex, notify, check: () => this.#check() });
		const memory = openMemory(mapping.memory, { slots, messageBytes: of.bytes }, this.#doorbell);
		const number = file.process === process.pid ? threadId : FOREIGN_THREAD_ID;
		this.ring = openRing(memory, enterRing(memory, number));
		void this.#listen(number);
	}

	/** Closes the channel for all ends. */
	close(): void {
		Atomics.compareExchange(this.ring.memory.words, WORD.end, END.none, END.wanted);
		this.#mapping.ring();
	}

	/** For a ring that is closed: the error, unless its host has closed it. Another end may have noticed the loss first. */
	findLoss(): SkeinError | undefined {
		if (this.#hasHostClosed) return undefined;
		return new SkeinError("SKEIN_CHANNEL_LOST", `the process that hosts the channel ${this.#options.address} is gone`);
	}

	get #hasHostClosed(): boolean {
		return Atomics.load(this.ring.memory.words, WORD.end) === END.regular;
	}

	/** Subscribes to changes. The connection also lets the other process notice when this one exits. */
	async #listen(number: number): Promise<void> {
		let connection: Connection | undefined;
		try {
			connection = await handshake({ ...this.#options, mayHost: false }, "share", number);
			this.#doorbell.isNotified = true;
			this.#doorbell.wakeLoop();
			while ((await connection.source.next()) !== undefined) this.#doorbell.wakeLoop();
		} catch {
			// The other process may be gone, or the channel is closed. `#check` finds out.
		}
		connection?.socket.destroy();
		this.#doorbell.isNotified = false;
		this.#doorbell.wakeLoop();
		if (connection === undefined) return;
		// The hosting thread has ended. A slot that it has claimed would block all later ones, and the end of the stream.
		this.ring.close();
		this.ring.evict(HOST_PEER);
	}

	/** Without a host, each end frees the slots of threads that have ended. */
	#check(): void {
		if (isAlive(this.#options.file.process)) return;
		const { ring } = this;
		if (!ring.isClosed) ring.close();
		for (const number of threadsIn(ring.memory)) if (isGone(number, true)) evictThread(ring, number);
	}
}
