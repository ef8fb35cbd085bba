/**
 * The order in which a thread starts the nested calls that wait in it.
 *
 * O1  the calls of one task start in the order in which it made them.
 * O2  a recursion runs depth first, so that few of its calls exist at a time.
 * O3  recursions take turns, and so do the calls that tasks make after an `await`. An endless or large recursion is split, so that it does
 *     not starve its own older calls.
 */

/** At this depth, a recursion continues as a new one. */
const MAX_DEPTH = 64;
/** After this many turns, a recursion gives its oldest calls a turn of their own, unless MAX_SPLITS recursions wait already. */
const SPLIT_AFTER_TURNS = 128;
const MAX_SPLITS = 16;

export interface Ordered<Call> {
	/** The next call of the same task. */
	sibling: Call | undefined;
}

/** The calls of one task. */
export class Siblings<Call> {
	first: Call | undefined = undefined;
	last: Call | undefined = undefined;
	depth = 0;
	/** How many of them were sent to the node, and have not ended. */
	relayed = 0;
}

interface Recursion<Call> {
	/** Each entry has a call. */
	readonly stack: Siblings<Call>[];
	turns: number;
}

export class SpawnOrder<Call extends Ordered<Call>> {
	/** The first one has the turn. Only its stack may be empty. */
	readonly #recursions: Recursion<Call>[] = [];
	/** That of the call which `shift` has returned last in this turn. Otherwise MAX_DEPTH. */
	#depth = MAX_DEPTH;

	get isEmpty(): boolean {
		return this.#recursions.length === 0;
	}

	push(siblings: Siblings<Call>, call: Call): void {
		const { last } = siblings;
		siblings.last = call;
		if (last !== undefined) {
			last.sibling = call;
			return;
		}
		siblings.first = call;
		siblings.depth = this.#depth < MAX_DEPTH ? this.#depth + 1 : 0;
		if (siblings.depth > 0) this.#recursions[0]!.stack.push(siblings);
		else this.#recursions.push({ stack: [siblings], turns: 0 });
	}

	/** Until the next `shift` or `endTurn`, new calls count as children of this one. */
	shift(): Call | undefined {
		const recursions = this.#recursions;
		if (recursions.length > 0 && recursions[0]!.stack.length === 0) recursions.shift();
		if (recursions.length === 0) return undefined;
		const { stack } = recursions[0]!;
		const siblings = stack[stack.length - 1]!;
		const call = siblings.first!;
		siblings.first = call.sibling;
		call.sibling = undefined;
		if (siblings.first === undefined) stack.pop()!.last = undefined;
		this.#depth = siblings.depth;
		return call;
	}

	/** @param isCrowded true if the recursion should continue, because each one that starts needs further slots */
	endTurn(isCrowded: boolean): void {
		this.#depth = MAX_DEPTH;
		const current = this.#recursions.shift();
		if (current === undefined || current.stack.length === 0) return;
		if (isCrowded) return void this.#recursions.unshift(current);
		current.turns += 1;
		if (current.turns % SPLIT_AFTER_TURNS === 0 && current.stack.length > 1 && this.#recursions.length < MAX_SPLITS)
			this.#recursions.push({ stack: [current.stack.shift()!], turns: 0 });
		this.#recursions.push(current);
	}
}
