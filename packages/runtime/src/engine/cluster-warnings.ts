/**
 * How long a runtime that starts waits for other nodes, and how it warns the program if it does not get a link to them.
 */
import type { ClusterEvent, ClusterTable, Membership } from "@skein/cluster";
import { type Clock, type Timer, wait } from "@skein/kernel";

/** The milliseconds that a node has to start before others warn that it does not answer. */
const START = 4_000;

/**
 * Warns the program when a node wants no link, and when none of the nodes at a configured address answers. Nobody may
 * make a call that fails, and then nothing else would tell.
 */
export class ClusterWarnings {
	readonly #table: () => ClusterTable;
	readonly #clock: Clock;
	readonly #said = new Set<string>();
	/** The addresses at which a node has answered. It may be gone again, and that is no reason for this warning. */
	readonly #met = new Set<string>();
	#timer: Timer | undefined;

	constructor(table: () => ClusterTable, clock: Clock) {
		this.#table = table;
		this.#clock = clock;
	}

	/** Called when the configured addresses are dialled. */
	open(): void {
		this.#timer = this.#clock.schedule(START, () => {
			this.#timer = undefined;
			for (const { uri, state, reason = "no response yet" } of this.#table().addresses) {
				if (this.#met.has(uri)) continue;
				if (state === "known" || state === "silent") this.#warn("SKEIN_TRANSPORT_UNREACHABLE", notMet(uri, reason));
			}
		});
	}

	hear({ kind, reason = "" }: ClusterEvent): void {
		if (kind === "refused") this.#warn("SKEIN_LINK_HANDSHAKE", `no link to a node: ${reason}`);
		if (kind !== "met" || this.#timer === undefined) return;
		for (const { uri, state } of this.#table().addresses) if (state === "met") this.#met.add(uri);
	}

	close(): void {
		this.#timer?.cancel();
	}

	#warn(code: string, message: string): void {
		if (this.#said.has(message)) return;
		this.#said.add(message);
		process.emitWarning(message, { type: "SkeinWarning", code });
	}
}

const notMet = (uri: string, reason: string): string =>
	`no node responded at the configured address ${uri}: ${reason}. Retrying in the background`;

/**
 * The milliseconds after which calls are placed at the latest. Before that, only the nodes that answered first would get
 * calls, or calls would be refused because of nodes that were not met yet.
 */
const MEETING = 1_000;
/** The milliseconds between two checks whether a node is there. */
const LOOK = 100;
/** When the first node is there, the program waits this many milliseconds for others. */
const TIME_FOR_OTHERS = 1_000;

/** How long a runtime that starts waits for other nodes: one that stands still holds up neither calls nor the program. */
export interface Joining {
	/** Calls can be placed: the seeds, and the nodes that they named, were tried once, or had time to answer. */
	readonly met: Promise<void>;
	/** Every seed was tried once, or one node is there and the others had their time. */
	readonly over: Promise<void>;
	/** One of the configured addresses was met, or the node has tried for so long that it begins without them. */
	readonly settled: Promise<void>;
}

export interface JoiningOptions {
	readonly clock: Clock;
	/** The milliseconds after which the node gives up, for the time being, to meet a configured address. */
	readonly joinTimeout: number;
}

export function join(
	membership: Pick<Membership, "join" | "peers" | "table">,
	{ clock, joinTimeout }: JoiningOptions,
): Joining {
	const end = clock.now() + joinTimeout;
	let isTried = false;
	const tried = membership.join().then(() => {
		isTried = true;
	});
	const joined = async (): Promise<void> => {
		while (!isTried && membership.peers().length === 0) await wait(clock, LOOK);
		await wait(clock, TIME_FOR_OTHERS);
	};
	const over = Promise.race([tried, joined()]);
	const settled = async (): Promise<void> => {
		await over;
		while (membership.table().apart !== undefined && clock.now() < end) await wait(clock, LOOK);
	};
	return { met: Promise.race([tried, wait(clock, MEETING)]), over, settled: settled() };
}
