/** Finds the directory of a file store. */
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";

export { DEFAULT_ACTOR_STORE as DEFAULT_STORE } from "@skein/runtime/seam";

/** @param address `file:` and a path, or a URL */
export const directoryOf = (address: string): string =>
	address.startsWith("file://") ? fileURLToPath(address) : resolve(address.slice("file:".length));
