/** Decides which queued calls go to which idle node, so that all end up with about the same number of calls per thread. */

/** The maximum number of calls that a node gets at once, which bounds the work of one round. It gets more when it is idle again. */
const MAX_BATCH = 2_048;

export interface NodeLoad {
	readonly name: string;
	readonly threads: number;
	/** The calls that the node has not completed, of all callers. */
	running: number;
	/** The running calls that wait for a thread or use one. The others have started, and await something. */
	active: number;
}

/** Whether a thread of the node has nothing to compute, as far as the numbers show. */
export const isIdle = ({ active, threads }: NodeLoad): boolean => active < threads;

/** Whether a call may be waiting for a thread. A task that has awaited something may block its thread, too. */
export const hasQueue = ({ running, active, threads }: NodeLoad): boolean => active > 0 && running > threads;

export interface MoveRules<Call> {
	accepts(call: Call, node: string): boolean;
	/** Whether the call changes what else fits on its node, so that the node gets no further one in this round. */
	fills(call: Call): boolean;
}

/**
 * @param queues the calls that may move, by their node. Each list is in the order in which they should move
 * @returns the moves from each node, in the order of its queue
 */
export function planMoves<Call>(
	loads: readonly NodeLoad[],
	queues: ReadonlyMap<string, readonly Call[]>,
	rules: MoveRules<Call>,
): { readonly call: Call; readonly to: string }[] {
	// Only this caller's calls count, so that several callers together do not move more than the share of a node.
	const demand = (load: NodeLoad): number => Math.min(load.active, load.threads + (queues.get(load.name)?.length ?? 0));
	const sources = loads.filter((load) => hasQueue(load) && queues.has(load.name));
	const idle = loads.filter(isIdle);
	const all = [...new Set([...sources, ...idle])];
	const mean = sum(all.map(demand)) / sum(all.map(({ threads }) => threads));
	const targets = idle
		.sort((one, other) => one.running / one.threads - other.running / other.threads)
		.map((load) => ({
			load,
			capacity: Math.min(MAX_BATCH, Math.ceil(Math.max(1, mean) * load.threads) - load.active),
		}));
	const moves: { call: Call; to: string }[] = [];
	for (const source of sources.sort((one, other) => other.active / other.threads - one.active / one.threads)) {
		const aboveMean = Math.max(1, demand(source) - Math.floor(mean * source.threads));
		let excess = Math.min(aboveMean, source.running - source.threads);
		// Two nodes whose threads are blocked after an await would otherwise pass their last call back and forth.
		let open = targets.filter(({ load }) => source.active > source.threads || load.running < load.threads);
		for (const call of queues.get(source.name)!) {
			if (open.some(({ capacity }) => capacity === 0)) open = open.filter(({ capacity }) => capacity > 0);
			if (excess === 0 || open.length === 0) break;
			const target = open.find(({ load }) => rules.accepts(call, load.name));
			if (target === undefined) continue;
			moves.push({ call, to: target.load.name });
			target.capacity = rules.fills(call) ? 0 : target.capacity - 1;
			excess -= 1;
		}
	}
	return moves;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);
