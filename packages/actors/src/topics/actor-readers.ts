/** The open subscriptions of the actors in this thread that may get another instance. */

export interface ActorReader {
	/** True while its loop works on a value. Further values may be waiting for it. */
	readonly isWorking: boolean;
	/** Leaves the subscription of a keyed actor to its next activation. Never rejects. */
	park(): Promise<void>;
	/** Ends the subscription with its actor, and has the unread values counted. Never rejects. */
	end(): Promise<void>;
}

const readers = new WeakMap<object, Set<ActorReader>>();
/** The actors that have parked their subscriptions. A new one must not take their place. */
const leaving = new WeakSet<object>();

const readersOf = (actor: object): ActorReader[] => [...(readers.get(actor) ?? [])];

export function addReader(actor: object, reader: ActorReader): void {
	readers.set(actor, (readers.get(actor) ?? new Set()).add(reader));
}

export function deleteReader(actor: object, reader: ActorReader): void {
	readers.get(actor)?.delete(reader);
}

export const isLeaving = (actor: object): boolean => leaving.has(actor);

export const hasSubscriptions = (actor: object): boolean => (readers.get(actor)?.size ?? 0) > 0;

/** Such an actor is not deactivated as idle. */
export const isReadingTopic = (actor: object): boolean =>
	hasSubscriptions(actor) && readersOf(actor).some(({ isWorking }) => isWorking);

/** Afterwards the loops of a keyed actor get no more values. */
export async function parkSubscriptions(actor: object): Promise<void> {
	leaving.add(actor);
	await Promise.all(readersOf(actor).map((reader) => reader.park()));
}

export async function endSubscriptions(actor: object): Promise<void> {
	await Promise.all(readersOf(actor).map((reader) => reader.end()));
}
