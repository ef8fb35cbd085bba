/**
 * The network of a simulated cluster. Each direction between two nodes has a latency that comes from the seed. It can be partitioned or slowed down.
 */
import { SkeinError, type Transport } from "@skein/kernel";
import type { SeededRandom } from "@skein/testkit";
import { type ByteStream, type ByteStreamHandlers, createStreamTransport, parseAddress } from "@skein/transport";
import type { Machine } from "./machine.js";

/** The minimum one-way latency. */
const MIN_LATENCY_MS = 0.1;
/** The retransmission timeout of a lost packet. It doubles with each further loss. */
const RETRANSMIT_TIMEOUT_MS = 200;

export const addressOf = (node: string): string => `memory://${node}`;

export class SimulatedNetwork implements PacketRouter {
	readonly #machineOf: (node: string) => Machine;
	readonly #random: SeededRandom;
	/** The listeners by name. */
	readonly #listeners = new Map<string, (stream: ByteStream) => void>();
	#streams: SimulatedStream[] = [];
	/** Groups of nodes that reach only each other. */
	#partitions: ReadonlySet<string>[] = [];
	/** Directions in which nothing arrives. */
	readonly #cuts = new Set<string>();
	readonly #delays = new Map<string, number>();
	/** The share of packets that are lost. */
	readonly #lossRate: number;
	/** The share of packets that arrive twice. */
	readonly #duplicationRate: number;
	/** The maximum one-way latency in milliseconds, unless a test changes it. */
	readonly #maxLatencyMs: number;

	/** @param machineOf returns the current incarnation of a node */
	constructor(
		machineOf: (node: string) => Machine,
		random: SeededRandom,
		{ loss, repeats, maxLatencyMs }: Readonly<Record<"loss" | "repeats" | "maxLatencyMs", number>>,
	) {
		this.#machineOf = machineOf;
		this.#random = random;
		this.#lossRate = loss;
		this.#duplicationRate = repeats;
		this.#maxLatencyMs = maxLatencyMs;
	}

	transportOf(machine: Machine): Transport {
		const node = machine.name;
		return createStreamTransport({
			scheme: "memory",
			clock: machine,
			connect: (uri) => this.#connect(machine, uri),
			listen: async (address, onStream) => {
				this.#listeners.set(node, onStream);
				return {
					address,
					close: async () => {
						if (this.#listeners.get(node) === onStream) this.#listeners.delete(node);
					},
				};
			},
		});
	}

	partition(nodes: readonly string[]): void {
		this.#partitions.push(new Set(nodes));
	}

	/** What one node sends does not arrive at the other one. */
	cut(from: string, to: string): void {
		this.#cuts.add(directionOf(from, to));
	}

	heal(): void {
		this.#partitions = [];
		this.#cuts.clear();
		this.flush();
	}

	/** Delivers the packets that were held back. */
	flush(): void {
		for (const stream of this.#streams) stream.scheduleFlush();
	}

	delay(one: string, other: string, milliseconds: number): void {
		this.#delays.set(routeKey(one, other), milliseconds);
	}

	/** The node has ended like a process that was killed: nobody listens there, and its peers see their connections end. */
	disconnect(node: string): void {
		this.#listeners.delete(node);
		for (const stream of this.#streams) if (stream.machine.name === node) stream.destroy();
	}

	isReachable(from: string, to: string): boolean {
		if (this.#machineOf(to).isPaused || this.#cuts.has(directionOf(from, to))) return false;
		return !this.#partitions.some((group) => group.has(from) !== group.has(to));
	}

	transmit(from: string, to: Machine, arrive: () => void): void {
		let latency = MIN_LATENCY_MS + this.#random.next() * (this.#maxLatencyMs - MIN_LATENCY_MS);
		for (let delayMs = RETRANSMIT_TIMEOUT_MS; this.#lossRate > 0 && this.#random.next() < this.#lossRate; delayMs *= 2)
			latency += delayMs;
		to.schedule((this.#delays.get(routeKey(from, to.name)) ?? 0) + latency, arrive);
	}

	shouldDuplicate(): boolean {
		return this.#duplicationRate > 0 && this.#random.next() < this.#duplicationRate;
	}

	#connect(from: Machine, uri: string): Promise<ByteStream> {
		const { name } = parseAddress(uri, "memory");
		return new Promise((resolve, reject) => {
			this.transmit(name, from, () => {
				// Nothing responds, so the dial times out.
				if (!this.isReachable(from.name, name) || !this.isReachable(name, from.name)) return;
				const accept = this.#listeners.get(name);
				if (accept === undefined) {
					reject(new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", `cannot reach ${uri}: nothing is listening there`));
					return;
				}
				const peer = this.#machineOf(name);
				const [here, there] = SimulatedStream.pair(from, peer, this);
				this.#streams = [...this.#streams.filter(({ isClosed }) => !isClosed), here, there];
				peer.enter(() => accept(there));
				resolve(here);
			});
		});
	}
}

const directionOf = (from: string, to: string): string => `${from} ${to}`;
const routeKey = (one: string, other: string): string => [one, other].sort().join(" ");

export interface PacketRouter {
	/** Whether anything can get from one node to the other now. */
	isReachable(from: string, to: string): boolean;
	/** Calls back on the other machine, after the latency of this direction. */
	transmit(from: string, to: Machine, arrive: () => void): void;
	/** Whether the next packet arrives twice. */
	shouldDuplicate(): boolean;
}

interface Packet {
	readonly content: Uint8Array | "end" | "reset";
	/** True once its latency has passed. */
	isDue: boolean;
}

/** One end of a connection between two simulated nodes. Written bytes arrive in order, when time and the network allow it. */
class SimulatedStream implements ByteStream {
	readonly pending = 0;
	readonly machine: Machine;
	isClosed = false;
	#peer!: SimulatedStream;
	readonly #router: PacketRouter;
	#handlers: ByteStreamHandlers | undefined;
	/** The packets in flight to this end, in order. */
	#packets: Packet[] = [];
	#isPaused = false;
	#hasEnded = false;

	private constructor(machine: Machine, router: PacketRouter) {
		this.machine = machine;
		this.#router = router;
	}

	static pair(from: Machine, to: Machine, router: PacketRouter): readonly [SimulatedStream, SimulatedStream] {
		const [here, there] = [new SimulatedStream(from, router), new SimulatedStream(to, router)];
		here.#peer = there;
		there.#peer = here;
		return [here, there];
	}

	attach(handlers: ByteStreamHandlers): void {
		this.#handlers = handlers;
		this.scheduleFlush();
	}

	write(chunks: readonly Uint8Array[]): void {
		if (this.#hasEnded || this.isClosed) return;
		const bytes = new Uint8Array(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks));
		this.#send(bytes);
		if (this.#router.shouldDuplicate()) this.#send(bytes.slice());
	}

	pause(): void {
		this.#isPaused = true;
	}

	resume(): void {
		this.#isPaused = false;
		this.scheduleFlush();
	}

	end(): void {
		if (this.#hasEnded || this.isClosed) return;
		this.#hasEnded = true;
		this.#send("end");
	}

	destroy(): void {
		if (this.isClosed) return;
		this.#send("reset");
		this.#close();
	}

	hold(): void {}

	/** Delivers pending packets, if the network allows it. */
	scheduleFlush(): void {
		this.machine.schedule(0, () => this.#flush());
	}

	#send(content: Packet["content"]): void {
		const peer = this.#peer;
		const packet: Packet = { content, isDue: false };
		peer.#packets.push(packet);
		this.#router.transmit(this.machine.name, peer.machine, () => {
			packet.isDue = true;
			peer.#flush();
		});
	}

	#flush(): void {
		while (this.#packets[0]?.isDue === true && this.#handlers !== undefined && !this.#isPaused && !this.isClosed) {
			if (!this.#router.isReachable(this.#peer.machine.name, this.machine.name)) return;
			this.#receive(this.#packets.shift()!.content, this.#handlers);
		}
	}

	#receive(content: Packet["content"], handlers: ByteStreamHandlers): void {
		if (content === "reset") this.#close();
		else if (content !== "end") handlers.onData(content);
		else {
			handlers.onEnd();
			if (this.#hasEnded) this.destroy();
		}
	}

	#close(): void {
		this.isClosed = true;
		this.#packets = [];
		this.machine.schedule(0, () => this.#handlers?.onClose());
	}
}
