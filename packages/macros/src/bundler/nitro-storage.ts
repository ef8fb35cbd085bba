/**
 * Nitro keeps a key that no driver is mounted for in memory. A worker thread has its own memory, and lacks the drivers that
 * plugins mount. So a function would lose what it writes to such a key, and read `null` for what the server has stored.
 */
import { IN_THREAD } from "../slice/guard-arguments.js";

export const isNitroStorage = (id: string): boolean => id.endsWith("#nitro-internal-virtual/storage");

/**
 * Extends Nitro's module that exports `storage`, so that threads refuse those keys. Nitro's cached functions use keys
 * under `cache:`, which are safe to lose. `getKeys` also asks the memory for a prefix that has a driver.
 * `clear` asks no driver for a prefix without one, so it gets the refusal from `getKeys`.
 */
export const refuseUnmountedKeys = (code: string): string => `${code}
if (${IN_THREAD} && storage.getMount("").driver.name === "memory") {
	const memory = storage.getMount("").driver;
	const guarded = { ...memory };
	const hasMounts = (prefix) =>
		!prefix || storage.getMounts().some(({ base }) => base && (prefix.startsWith(base) || base.startsWith(prefix)));
	for (const method of ["hasItem", "getItem", "getItemRaw", "setItem", "setItemRaw", "removeItem", "getKeys"])
		guarded[method] = (key, ...rest) => {
			if ((method === "getKeys" && hasMounts(key)) || key.startsWith("cache:")) return memory[method](key, ...rest);
			throw new Error(
				"useStorage() has no driver for " + JSON.stringify(key) + " in this worker thread, which neither runs Nitro's " +
				"plugins nor shares the server's memory. Mount one under \\"storage\\" in Nitro's configuration, or at the top " +
				"level of a module that the function's module imports.",
			);
		};
	storage.mount("", guarded);
	const { clear } = storage;
	storage.clear = async (prefix, ...rest) => {
		if (prefix && storage.getMount(prefix).base === "") await storage.getKeys(prefix);
		return clear.call(storage, prefix, ...rest);
	};
}
`;
