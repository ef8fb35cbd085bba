/**
 * Threads that exist only in a test. They use the pool's real channels and the threads' real channel servers with real rings.
 * The test delivers the messages of the ports, only tasks move the clock, and threads die when the test says so.
 *
 * This module replaces the thread host, through the mocks at the top of the test.
 */
import type { MessagePort } from "node:worker_threads";
import { createVirtualClock, type VirtualClock } from "@skein/testkit";
import type { HostedChannel, ThreadHost, ThreadHostOptions, ThreadHostOwner } from "../src/host/thread-host.js";
import { serveChannel } from "../src/thread/channel-server.js";
import type { SimulatedPort } from "./simulated-port.js";

export interface SimulatedThread {
	/** The value of `currentTask().node` in this thread. */
	readonly name: string;
	/** The node's end and the thread's end of the channel's port. */
	readonly here: SimulatedPort;
	readonly there: SimulatedPort;
	readonly channel: HostedChannel;
	/** True if nothing runs in the thread any more. The node may not have noticed yet. */
	isDead: boolean;
}

export class SimulatedThreads {
	readonly clock: VirtualClock = createVirtualClock();
	/** The threads that the node believes to be alive. */
	readonly threads: SimulatedThread[] = [];
	#started = 0;
	#owner: ThreadHostOwner<HostedChannel> | undefined;
	#isClosing = false;
	/** The code of dead threads continues in this simulation, but it must not touch these rings. */
	readonly #dead = { reads: new Set<SharedArrayBuffer>(), writes: new Set<SharedArrayBuffer>() };

	open<L extends HostedChannel>(options: ThreadHostOptions, owner: ThreadHostOwner<L>): ThreadHost {
		this.#owner = owner as unknown as ThreadHostOwner<HostedChannel>;
		for (let i = 0; i < options.threads; i += 1) this.#start();
		return {
			replace: () => false,
			retire: (_channel, kill) => kill(),
			close: async () => {
				this.#isClosing = true;
				for (const thread of this.threads) this.die(thread);
				this.mourn();
			},
		};
	}

	find(name: string): SimulatedThread | undefined {
		return this.threads.find((thread) => thread.name === name);
	}

	/** Ends a thread at once. What it has not published is lost. */
	die(thread: SimulatedThread): void {
		thread.isDead = true;
		thread.there.close();
		this.#dead.reads.add(thread.channel.ends.toThread);
		this.#dead.writes.add(thread.channel.ends.toHost);
	}

	/** Whether the thread that writes to, or reads from, this ring is dead. */
	isDead(ring: SharedArrayBuffer, does: "reads" | "writes"): boolean {
		return this.#dead[does].has(ring);
	}

	/** Lets the node notice the dead threads. It sees what they published before, and replacements start. */
	mourn(): void {
		for (const thread of this.threads.filter(({ isDead }) => isDead)) {
			this.threads.splice(this.threads.indexOf(thread), 1);
			thread.channel.poll();
			this.#owner!.onClosed(thread.channel, new Error(`${thread.name} died`));
			if (!this.#isClosing) this.#start();
		}
	}

	#start(): void {
		this.#started += 1;
		const channel = this.#owner!.createChannel();
		const there = channel.ends.port as unknown as SimulatedPort;
		const thread = { name: `thread-${this.#started}`, here: there.peer, there, channel, isDead: false };
		channel.worker = { terminate: async () => this.die(thread) } as unknown as NonNullable<HostedChannel["worker"]>;
		serveChannel(
			{ ...channel.ends, port: there as unknown as MessagePort, node: thread.name, ...NOTHING_TO_LOAD },
			{ onReply: () => undefined },
			this.clock,
		);
		this.threads.push(thread);
	}
}

const NOTHING_TO_LOAD = {
	loader: "",
	loaderActive: false,
	slicedEntry: "",
	functions: {},
	streams: { items: 4, bytes: 1_000 },
};
