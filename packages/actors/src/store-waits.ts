/**
 * Marks the messages in which Skein itself waits for the store, as for the save before a move.
 *
 * The limit of a mailbox sheds the load of an actor whose methods are too slow. An actor that keeps up must not lose tells because of a
 * wait that its code has not asked for. So the messages that arrive meanwhile do not count toward that limit.
 */

/** They have a limit of their own, because a store may never respond. So many messages take about 130 MB besides their arguments. */
const MAX_EXEMPT = 100_000;

const waiting = new WeakSet<object>();

export async function waitForStore<T>(turn: object, request: T | PromiseLike<T>): Promise<T> {
	waiting.add(turn);
	try {
		return await request;
	} finally {
		waiting.delete(turn);
	}
}

/** Whether a message that arrives now is exempt from the limit of a mailbox that has so many exempt ones. */
export const isExempted = (running: object, exempt: number): boolean => waiting.has(running) && exempt < MAX_EXEMPT;
