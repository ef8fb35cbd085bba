/** Creates a runtime. Several runtimes in one process are independent of each other. */
import type { SkeinConfig } from "./config/skein-config.js";
import { Runtime } from "./runtime.js";

/**
 * Starts a runtime with an explicit configuration. Most programs do not need this, because `spawnFn` starts the default
 * runtime. Resolves when the runtime listens and has tried each seed address once.
 *
 * @throws SKEIN_CONFIG_UNKNOWN_KEY, SKEIN_CONFIG_INVALID, SKEIN_TRANSPORT_ADDRESS, SKEIN_TRANSPORT_IN_USE,
 * SKEIN_TRANSPORT_INSECURE
 * @example
 * ```ts
 * import { createRuntime, distributed } from "skein";
 *
 * export const square = distributed((n: number) => n * n);
 *
 * const runtime = await createRuntime({ pool: { threads: 1 } });
 * console.log(await runtime.spawnFn(square, 7)); // prints 49
 * await runtime.shutdown({ grace: "5s" });
 * ```
 */
export async function createRuntime(config: SkeinConfig = {}): Promise<Runtime> {
	const { resolveConfig } = await import("./config/resolve-config.js");
	const runtime = new Runtime(resolveConfig(config, "createRuntime"));
	await runtime.ready;
	return runtime;
}
