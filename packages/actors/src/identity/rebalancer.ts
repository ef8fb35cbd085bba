/**
 * Moves actors of this node to nodes that have joined, until all have about the same number.
 *
 * V1  an actor moves between two messages. Its states are saved before, and its callers wait meanwhile.
 * V2  only a few move at the same time, and none that would lose something: one without saved states, or with timers, subscriptions or open streams.
 * V3  a round that leaves the nodes uneven is repeated with backoff, until several in a row have moved nothing.
 * V4  a node that takes none of these actors, such as a tainted one or a gateway without threads, has no share. A node that loses a taint counts as joined.
 */
import { backoff, type Clock, type Timer } from "@skein/kernel";
import { planMoves } from "./node-names.js";

export interface RebalancerOptions {
	readonly clock: Clock;
	/** Returns the instances of the nodes on which such actors live, this one among them. */
	readonly members: () => readonly string[];
	readonly countTaints: () => ReadonlyMap<string, number>;
	readonly self: string;
	/** Returns the ids of the actors that live here. */
	readonly activeIds: () => Iterable<string>;
	/** Resolves with the number of actors on that node. */
	readonly count: (member: string) => PromiseLike<number>;
	/** Resolves with those of the nodes that can take none of the actors that live here, however long they wait. */
	readonly findUnfit: (members: readonly string[]) => Promise<readonly string[]>;
	/** Resolves with true if the actor has moved. */
	readonly move: (id: string, to: string) => PromiseLike<boolean>;
}

/** Several nodes often join together, so the first round waits this long. */
const INITIAL_DELAY_MS = 2_000;
const MAX_CONCURRENT_MOVES = 4;
/** The last of these rounds is about an hour after the first. The actors that are left then probably can never move. */
const MAX_ROUNDS_WITHOUT_MOVE = 10;

export class Rebalancer {
	readonly #options: RebalancerOptions;
	/** The number of taints of each. */
	#members: ReadonlyMap<string, number>;
	#isScheduled = false;
	#retry: Timer | undefined;
	/** The number of rounds since a node joined or an actor moved. */
	#roundsWithoutMove = 0;

	constructor(options: RebalancerOptions) {
		this.#options = options;
		this.#members = this.#listMembers();
	}

	/** Called when nodes have joined, left or changed. */
	onMembersChanged(): void {
		const { clock } = this.#options;
		const before = this.#members;
		this.#members = this.#listMembers();
		const hasJoined = [...this.#members].some(([member, taints]) => taints < (before.get(member) ?? taints + 1));
		if (!hasJoined) return;
		this.#roundsWithoutMove = 0;
		// A retry that is far off must not delay this.
		if (this.#retry === undefined && this.#isScheduled) return;
		this.#retry?.cancel();
		this.#retry = undefined;
		this.#isScheduled = true;
		clock.schedule(INITIAL_DELAY_MS, () => void this.#run());
	}

	#listMembers(): Map<string, number> {
		const { members, countTaints } = this.#options;
		const taints = countTaints();
		return new Map(members().map((member) => [member, taints.get(member) ?? 0]));
	}

	async #run(): Promise<void> {
		this.#isScheduled = false;
		this.#retry = undefined;
		// After an error, a node has gone or did not respond in time.
		const isBalanced = await this.#round().catch(() => false);
		this.#roundsWithoutMove += 1;
		if (isBalanced || this.#isScheduled || this.#roundsWithoutMove > MAX_ROUNDS_WITHOUT_MOVE) return;
		this.#isScheduled = true;
		const delay = backoff(this.#roundsWithoutMove, INITIAL_DELAY_MS, Number.POSITIVE_INFINITY);
		this.#retry = this.#options.clock.schedule(delay, () => void this.#run());
	}

	/** Resolves with true if this node has moved away its share. */
	async #round(): Promise<boolean> {
		const { members, count, self, findUnfit } = this.#options;
		const counts = new Map(await Promise.all(members().map(async (member) => [member, await count(member)] as const)));
		const own = counts.get(self) ?? 0;
		const emptier = [...counts].flatMap(([member, actors]) => (actors < own - 1 ? [member] : []));
		if (emptier.length === 0) return true;
		for (const member of await findUnfit(emptier)) counts.delete(member);
		return this.#fill(planMoves(counts, self).toReversed());
	}

	/** Resolves with true if an actor has moved to each of these nodes. */
	async #fill(slots: string[]): Promise<boolean> {
		const { activeIds, move } = this.#options;
		const ids = [...activeIds()].values();
		const moveSome = async (): Promise<void> => {
			while (slots.length > 0) {
				const { value: id } = ids.next();
				if (id === undefined) return;
				const to = slots.pop()!;
				if (await move(id, to)) this.#roundsWithoutMove = 0;
				// Another actor may take the slot.
				else slots.push(to);
			}
		};
		const results = await Promise.allSettled(Array.from({ length: MAX_CONCURRENT_MOVES }, moveSome));
		return slots.length === 0 && results.every(({ status }) => status === "fulfilled");
	}
}
