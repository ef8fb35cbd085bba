/** Counts the savepoints that an application begins on a client of `pg` during a call. SQL cannot query savepoints. */
import { EventEmitter } from "node:events";

export interface SavepointWatch {
	/** When `pg` sends a statement: at most this many savepoints have begun during the call, and exist when that statement runs. */
	open: number;
	stop(): void;
}

interface Client {
	readonly connection?: unknown;
	readonly pipeline?: unknown;
	query(...values: unknown[]): unknown;
}

type OnCommand = (tag: string) => void;

/** The calls in flight on a client share one observer. */
const watches = new WeakMap<object, Set<SavepointWatch>>();

export function watchSavepoints(client: object): SavepointWatch {
	const calls = watches.get(client) ?? new Set();
	if (!watches.has(client))
		observe(client as Client, (tag) => {
			if (tag === "SAVEPOINT") for (const call of calls) call.open += 1;
			if (tag === "RELEASE") for (const call of calls) call.open = Math.max(0, call.open - 1);
		});
	const watch: SavepointWatch = { open: 0, stop: () => calls.delete(watch) };
	watches.set(client, calls.add(watch));
	return watch;
}

/** Each use of the word counts as a new savepoint, unless it is plainly part of a RELEASE or a ROLLBACK. */
const COMMANDS = /(?:^|;)\s*(RELEASE|ROLLBACK\s+TO)\s+(?:SAVEPOINT\b)?|\bSAVEPOINT\b/gi;

/** The server's command tags are exact, but a pipeline sends a statement before the earlier ones have got theirs. */
function observe(client: Client, onCommand: OnCommand): void {
	const { connection, query } = client;
	if (connection instanceof EventEmitter && client.pipeline !== true) {
		connection.on("commandComplete", ({ text }: { readonly text: string }) => onCommand(text));
		return;
	}
	client.query = function (...values) {
		const text: unknown = Object(values[0]).text ?? values[0];
		if (typeof text === "string" && watches.get(client)!.size > 0)
			for (const [, tag = "SAVEPOINT"] of text.matchAll(COMMANDS)) onCommand(tag.toUpperCase());
		return query.apply(this, values);
	};
}
