/** Closes the streams among items that a map has abandoned. No task reads them to their end, so their files would stay open. */
import { isDestroyable } from "./async-input.js";

const ignore = (): void => undefined;

export function closeItems(items: readonly unknown[]): void {
	for (const item of items) {
		if (typeof item !== "object" || item === null || !(Symbol.asyncIterator in item)) continue;
		// Nobody reads the stream any more, so its errors concern nobody.
		if (isDestroyable(item)) item.on("error", ignore).destroy();
		// A locked stream is being read for a task, and is cancelled when that ends.
		else if (item instanceof ReadableStream && !item.locked) item.cancel().catch(ignore);
	}
}
