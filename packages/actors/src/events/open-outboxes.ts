/** The outboxes of the actors in this thread that have broadcast. It is separate from them so that a cell can use it without an import cycle. */

export interface EventOutbox {
	add(bytes: Uint8Array): void;
	/** Resolves when the node has numbered all events so far. Never rejects. */
	flush(): Promise<void>;
}

export const outboxes: WeakMap<object, EventOutbox> = new WeakMap();
