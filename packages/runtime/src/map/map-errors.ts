/** What a map throws for a failed item, and what it prints if nobody reads it. */
import { inspectValue, SkeinError } from "@skein/kernel";

/** A failure of the runtime may be the error of items of many maps. */
const named = new WeakSet<Error>();

/** For an error that all calls of a runtime get, and that says nothing about an item. */
export function nameNoItem(error: unknown): void {
	if (error instanceof Error) named.add(error);
}

/** Returns the item's own error, which now names its index. A value that cannot do so becomes the cause of another error. */
export function nameItem(error: unknown, index: number, id: string): Error {
	const where = `item ${index} of spawnMap(${id})`;
	if (!(error instanceof Error) || !Object.isExtensible(error)) {
		const message = `${where} threw ${inspectValue(error, { depth: 1, breakLength: Infinity })}`;
		return Object.assign(new SkeinError("SKEIN_MAP_ITEM", message, { cause: error }), { itemIndex: index });
	}
	if (named.has(error)) return error;
	named.add(error);
	const { message, stack } = error;
	const longer = `${message}${message === "" ? "" : " "}(${where})`;
	const define = (key: string, value: unknown, enumerable = false): boolean =>
		Reflect.defineProperty(error, key, { value, enumerable, configurable: true, writable: true });
	define("message", longer);
	define("itemIndex", index, true);
	if (typeof stack !== "string") return error;
	const head = `: ${message}`;
	if (message !== "" && stack.includes(head))
		define(
			"stack",
			stack.replace(head, () => `: ${longer}`),
		);
	else
		define(
			"stack",
			stack.replace(/\n|$/, (end) => ` (${where})${end}`),
		);
	return error;
}

/** The maps that have paused because nobody has started to read them, with their messages. */
const unread = new Map<object, string>();

export const unreadMaps = {
	add(map: object, id: string, items: number): void {
		if (unread.size === 0) process.once("exit", printUnread);
		unread.set(map, `spawnMap(${id}) stopped after ${items} items, because nobody awaits it or reads its results\n`);
	},
	delete(map: object): void {
		if (unread.delete(map) && unread.size === 0) process.removeListener("exit", printUnread);
	},
};

function printUnread(): void {
	for (const message of unread.values()) process.stderr.write(message);
}
