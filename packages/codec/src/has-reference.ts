/** Finds what is sent as a reference, and not as a copy. */
import { isSentByCopy } from "./attached.js";
import { objectsIn } from "./members.js";
import { findValueKind } from "./value-kinds.js";

/** Shared values, actors, channels and shared memory decide where a call runs, and must live as long as it does. */
export function hasReference(value: unknown): boolean {
	if (typeof value === "function") return findValueKind(value) !== undefined;
	for (const object of objectsIn(value)) {
		const prototype: unknown = Object.getPrototypeOf(object);
		if (prototype === Object.prototype || prototype === Array.prototype) continue;
		const { buffer = object } = object as { readonly buffer?: unknown };
		if ((buffer instanceof SharedArrayBuffer && !isSentByCopy(buffer)) || findValueKind(object) !== undefined)
			return true;
	}
	return false;
}
