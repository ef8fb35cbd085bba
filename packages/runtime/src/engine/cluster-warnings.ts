/** How long a starting runtime waits for other nodes, and how it warns if it cannot connect to them. */
import type { ClusterEvent, ClusterTable, Membership } from "@skein/cluster";
import { type Clock, type Timer, wait } from "@skein/kernel";

/** How long a node has to start before others warn that it does not respond. */
const STARTUP_GRACE_MS = 4_000;

/**
 * Warns when a node rejects the link, and when no node responds at a seed address. If no call happens to fail, nothing else would report
 * it.
 */
export class ClusterWarnings {
	readonly #table: () => ClusterTable;
	readonly #clock: Clock;
	readonly #warned = new Set<string>();
	/** The addresses at which a node has responded. It may be gone again, and that is no reason for this warning. */
	readonly #reached = new Set<string>();
	#timer: Timer | undefined;

	constructor(table: () => ClusterTable, clock: Clock) {
		this.#table = table;
		this.#clock = clock;
	}

	/** Called when the configured addresses are dialled. */
	open(): void {
		this.#timer = this.#clock.schedule(STARTUP_GRACE_MS, () => {
			this.#timer = undefined;
			for (const { uri, state, reason = "no response yet" } of this.#table().addresses) {
				if (this.#reached.has(uri)) continue;
				if (state === "known" || state === "silent") this.#warn("SKEIN_TRANSPORT_UNREACHABLE", notMet(uri, reason));
			}
		});
	}

	onEvent({ kind, reason = "" }: ClusterEvent): void {
		if (kind === "refused") this.#warn("SKEIN_LINK_HANDSHAKE", `no link to a node: ${reason}`);
		if (kind !== "met" || this.#timer === undefined) return;
		for (const { uri, state } of this.#table().addresses) if (state === "met") this.#reached.add(uri);
	}

	close(): void {
		this.#timer?.cancel();
	}

	#warn(code: string, message: string): void {
		if (this.#warned.has(message)) return;
		this.#warned.add(message);
		process.emitWarning(message, { type: "SkeinWarning", code });
	}
}

const notMet = (uri: string, reason: string): string =>
	`no node responded at the configured address ${uri}: ${reason}. Retrying in the background`;

/**
 * Calls are placed after this long at the latest. Without the wait, only the first nodes to respond would get calls, or calls would be
 * refused for lack of nodes that are not connected yet.
 */
const MAX_JOIN_WAIT_MS = 1_000;
/** The interval between two checks for a connected node. */
const POLL_MS = 100;
/** Once the first node is connected, the program waits this long for others. */
const PEER_WAIT_MS = 1_000;

/** The stages of joining a cluster. An unresponsive node delays neither calls nor the program indefinitely. */
export interface JoinStages {
	/** Calls can be placed: the seeds, and the nodes that they named, were tried once, or had time to respond. */
	readonly met: Promise<void>;
	/** Every seed was tried once, or one node is there and the others had their time. */
	readonly over: Promise<void>;
	/** One of the configured addresses was met, or the node has tried for so long that it starts without them. */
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
): JoinStages {
	const end = clock.now() + joinTimeout;
	let isTried = false;
	const tried = membership.join().then(() => {
		isTried = true;
	});
	const joined = async (): Promise<void> => {
		while (!isTried && membership.peers().length === 0) await wait(clock, POLL_MS);
		await wait(clock, PEER_WAIT_MS);
	};
	const over = Promise.race([tried, joined()]);
	const settled = async (): Promise<void> => {
		await over;
		while (membership.table().apart !== undefined && clock.now() < end) await wait(clock, POLL_MS);
	};
	return { met: Promise.race([tried, wait(clock, MAX_JOIN_WAIT_MS)]), over, settled: settled() };
}
