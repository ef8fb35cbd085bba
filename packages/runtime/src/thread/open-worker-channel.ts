/** Opens the channel of a worker thread, and makes `spawnFn` inside its tasks use the node. */
import { threadId } from "node:worker_threads";
import { callClock, platform, setGlobalFlag } from "@skein/kernel";
import {
	adoptProcessInfo,
	type ChannelOpening,
	forwardLogs,
	openRing,
	outliveErrors,
	printAtOnce,
	serveChannel,
	TellCounter,
	threadValues,
	watchLoop,
} from "@skein/pool/thread";
import { isTell } from "../call/is-tell.js";
import { adoptBarFlag } from "../map/progress-flag.js";
import { setThreadSpawner } from "../spawn.js";
import { Spawner } from "../spawner.js";
import { openTracing } from "../trace/open-tracing.js";
import { offerRings } from "./serve-ring.js";
import type { TaskCall } from "./task-call.js";
import { ThreadCaller } from "./thread-caller.js";

/** The pool calls this once. It returns the thread's id. */
export function openWorkerChannel(opening: ChannelOpening): number {
	const eraseBars = adoptBarFlag(opening.barFlag);
	printAtOnce((output) => (opening.surroundings?.[output] === undefined ? "" : eraseBars()), opening.outputLocks);
	adoptProcessInfo(opening);
	if (opening.disposal !== undefined) threadValues.serve(opening.disposal);
	openTracing();
	if (opening.logs !== undefined)
		forwardLogs(opening.node, opening.logs, { level: opening.logLevel, ...opening.logTarget });
	setGlobalFlag("skein.thread", true);
	const caller = new ThreadCaller(opening.origin, opening.streams, callClock, opening.node);
	const server = serveChannel(opening, caller, callClock);
	const takesCalls = platform.hasSharedClock && opening.direct?.replaceBlocked !== true;
	const rings = { serve: offerRings(server), channel: opening.toThread, takesCalls };
	caller.connect(server, new TellCounter(openRing(opening.toThread)), rings);
	const spawner = new Spawner(caller);
	spawner.configure(opening.functions);
	setThreadSpawner(spawner);
	outliveErrors();
	caller.pending.unref();
	const calls = () => caller.pending.values().map(({ record }) => record as TaskCall);
	watchLoop({
		holdsProgram: () => calls().some((call) => call.holdsProgram),
		hasAny: (withTells) => calls().some(({ call }) => !call.plan.background && (withTells || !isTell(call))),
	});
	return threadId;
}
