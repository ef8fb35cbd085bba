/** Collects the metrics of a runtime from the parts that count them. */
import { CallStatistics } from "./call/call-statistics.js";
import type { Engine } from "./engine/create-engine.js";
import { openMounts, type RuntimeMetrics } from "./runtime-metrics.js";

/** @param engine absent while the runtime starts */
export function readMetrics(engine: Engine | undefined, deadLetters: number): RuntimeMetrics {
	const stats = engine?.stats();
	const statistics = engine?.log.figures ?? new CallStatistics();
	// A stream in the background is a subscription, such as the one to the exits of a thread's actors.
	const open = engine?.dispatcher.pending.values().filter((call) => !(call.plan.background && call.hasStreams)) ?? [];
	const certificateEnds = engine?.certificateEnds();
	const direct = engine?.direct ?? { open: 0, completed: 0 };
	return {
		waiting: open.filter(({ state, isQueued }) => state === "pending" || isQueued).length,
		...(certificateEnds !== undefined && { certificateEnds }),
		pending: open.length + direct.open,
		running: (engine?.node.running ?? 0) + direct.open,
		completed: (stats?.completed ?? 0) + direct.completed,
		threads: stats?.threads ?? 0,
		threadsLost: stats?.threadsLost ?? 0,
		messages: stats?.messages ?? 0,
		lines: 0,
		lateReplies: engine?.dispatcher.lateReplies ?? 0,
		links: engine?.membership.peers().length ?? 0,
		traffic: engine?.traffic ?? { sent: 0, received: 0 },
		retried: engine?.dispatcher.retried ?? 0,
		deadLetters,
		mounts: [...openMounts].map((mount) => mount.metrics()),
		queued: stats?.queued ?? 0,
		functions: statistics.functions(open.map(({ entry }) => entry)),
		...statistics.times,
		services: engine?.serviceMetrics() ?? {},
	};
}
