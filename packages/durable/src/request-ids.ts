/** Gives a request an id that stays the same when it is repeated after an outage, so that the store can deduplicate it (rule S4). */
import { randomUUID } from "node:crypto";
import type { NewRun } from "./run-store.js";

export interface RequestId {
	readonly id: string;
	/** True if an earlier try has failed. The server may have stored it nevertheless. */
	readonly isRepeated: boolean;
}

/** The requests whose last try has failed. They come again over another connection. */
const failed = new WeakMap<object, string>();

/** @param request the argument that a repeated call has in common with the first one */
export async function withRequestId<T>(request: object, send: (id: RequestId) => Promise<T>): Promise<T> {
	const id = failed.get(request) ?? randomUUID();
	try {
		return await send({ id, isRepeated: failed.delete(request) });
	} catch (error) {
		failed.set(request, id);
		throw error;
	}
}

/** With `reuse` or `debounce`, the key alone does not keep a repeated request from storing a second run. */
export function withCallId(run: NewRun, add: (run: NewRun) => Promise<string>): Promise<string> {
	const { head } = run;
	if (head.call !== undefined || (run.reuse === undefined && run.isDebounced !== true)) return add(run);
	return withRequestId(run, ({ id: call }) => add({ ...run, head: { ...head, call } }));
}
