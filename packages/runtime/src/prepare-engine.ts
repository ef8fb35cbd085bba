/** Loads the engine when a runtime starts. Worker threads import the runtime, too, and never need it. */
import { lazyImport } from "@skein/kernel";
import type { ResolvedConfig } from "./config/resolved-config.js";
import type { Engine } from "./engine/create-engine.js";
import type { Environment } from "./engine/environment.js";
import { withProvided } from "./service/provided-services.js";

const loadNodeControl = lazyImport(() => import("./engine/node-control.js"));
const loadEngine = lazyImport(() => import("./engine/create-engine.js"));

export interface PreparedEngine {
	readonly createEngine: typeof import("./engine/create-engine.js").createEngine;
	readonly createControlClient: typeof import("./engine/node-control.js").createControlClient;
	/** The configuration with all services of the node. */
	readonly resolved: ResolvedConfig;
	readonly environment: Environment;
}

/** @param given replaces the environment of this machine */
export async function prepareEngine(
	config: ResolvedConfig,
	given: Environment | undefined,
	getEngine: () => Engine,
): Promise<PreparedEngine> {
	const { NodeControl, createControlClient } = await loadNodeControl();
	const control = new NodeControl(() => getEngine().controlHandler);
	const resolved = { ...config, services: [control, ...withProvided(config.services, config)] };
	const { createEngine } = await loadEngine();
	const environment = given ?? (await import("./engine/machine-environment.js")).machineEnvironment(resolved);
	return { createEngine, createControlClient, resolved, environment };
}
