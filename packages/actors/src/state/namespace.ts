/** Keeps the records of an `actors.namespace` apart from all others in the same store. */
import { createHash } from "node:crypto";
import type { StateStore } from "@skein/kernel";

/** A hash, because names have only letters and digits, and some file systems ignore case. No other name starts with `ns`. */
export const prefixOf = (namespace: string | undefined): string =>
	namespace === undefined ? "" : `ns${createHash("sha256").update(namespace).digest("hex").slice(0, 16)}`;

export function inNamespace(store: StateStore, namespace: string | undefined): StateStore {
	if (namespace === undefined) return store;
	const prefix = prefixOf(namespace);
	return {
		load: (name) => store.load(prefix + name),
		save: (name, bytes, revision) => store.save(prefix + name, bytes, revision),
		delete: (name, revision) => store.delete(prefix + name, revision),
		...(store.names && { names: () => namesWith(prefix, store.names!()) }),
		close: () => store.close(),
	};
}

async function* namesWith(prefix: string, names: AsyncIterable<string>): AsyncIterable<string> {
	for await (const name of names) if (name.startsWith(prefix)) yield name.slice(prefix.length);
}
