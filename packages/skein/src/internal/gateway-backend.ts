/** Connects a gateway to the actors and workflows of a runtime. */
import { listenToActor, openActor } from "@skein/actors/served";
import type { Backend } from "@skein/gateway";
import type { Runtime } from "@skein/runtime";
import { storedRuns } from "./dashboard-jobs.js";

export const gatewayBackend = (runtime: Runtime): Backend => ({
	actors: {
		open: (target) => openActor(runtime.place(), target),
		listen: (options) => listenToActor(runtime, options),
	},
	runs: storedRuns(runtime),
});
