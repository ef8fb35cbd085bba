/** Creates one CPU profile out of those of many threads, and finds the functions that took the most time. */
import type { Profiler } from "node:inspector";
import type { CpuProfile, Frame, ThreadProfile } from "./cpu-profile.js";

/**
 * The format has a single timeline, so the threads follow each other on it, each under a frame for its node and one for
 * itself. Idle time is left out.
 */
export function mergeProfiles(threads: readonly ThreadProfile[]): CpuProfile {
	const nodes: Profiler.ProfileNode[] = [];
	const addGroup = (functionName: string, parent?: Profiler.ProfileNode): Profiler.ProfileNode => {
		const callFrame = { functionName, scriptId: "0", url: "", lineNumber: -1, columnNumber: -1 };
		const group = { id: nodes.length + 1, callFrame, hitCount: 0, children: [] };
		nodes.push(group);
		parent?.children?.push(group.id);
		return group;
	};
	const root = addGroup("(root)");
	const groups = new Map<string, Profiler.ProfileNode>();
	// Chrome takes two frames with the same script id and name for the same function, and each thread counts its own ids.
	const scriptIds = new Map([["", "0"]]);
	const samples: number[] = [];
	const timeDeltas = [0];
	let endTime = 0;
	for (const { node, thread, profile } of threads.toSorted(byNodeAndThread)) {
		// Viewers give a meaning of their own to names in parentheses, such as "(program)".
		if (!groups.has(node)) groups.set(node, addGroup(`[${node}]`, root));
		const group = addGroup(thread === 0 ? "[main thread]" : `[thread ${thread}]`, groups.get(node));
		const [top, ...others] = profile.nodes;
		const busy = others.filter(({ callFrame }) => callFrame.functionName !== "(idle)");
		const ids = new Map(busy.map(({ id }, at) => [id, nodes.length + 1 + at]));
		const renumber = (children: readonly number[] = []): number[] => children.flatMap((id) => ids.get(id) ?? []);
		group.children = renumber(top?.children);
		for (const one of busy) {
			const { url } = one.callFrame;
			if (!scriptIds.has(url)) scriptIds.set(url, String(scriptIds.size));
			const callFrame = { ...one.callFrame, scriptId: scriptIds.get(url)! };
			nodes.push({ ...one, id: ids.get(one.id)!, callFrame, hitCount: 0, children: renumber(one.children) });
		}
		forEachSample(profile, (id, micros) => {
			const sampled = nodes[(ids.get(id) ?? 0) - 1];
			if (sampled === undefined || isWaiting(sampled.callFrame)) return;
			sampled.hitCount! += 1;
			samples.push(sampled.id);
			timeDeltas.push(micros);
			endTime += micros;
		});
	}
	return { nodes, startTime: 0, endTime, samples, timeDeltas: timeDeltas.slice(0, -1) };
}

/** If the program has a loader of `module.register`, a thread sleeps in these functions while the thread of that loader works. */
const isWaiting = ({ url, functionName }: Frame): boolean =>
	url === "node:internal/modules/esm/hooks" && ["waitForWorker", "makeSyncRequest"].includes(functionName);

export interface HotFunction {
	readonly frame: Frame;
	/** Milliseconds in the function itself, in all threads together. */
	readonly selfMs: number;
	/** Its part of the whole profile, from 0 to 1. */
	readonly share: number;
}

/** The functions with the most self time, the hottest first. */
export function hottestFunctions(profile: CpuProfile, count: number): HotFunction[] {
	const microsById = new Map<number, number>();
	forEachSample(profile, (id, micros) => microsById.set(id, (microsById.get(id) ?? 0) + micros));
	const functions = new Map<string, { frame: Frame; micros: number }>();
	for (const { id, callFrame: frame } of profile.nodes) {
		// V8 calls all time outside of JavaScript "(program)".
		if (!microsById.has(id) || frame.functionName === "(program)") continue;
		const key = JSON.stringify([frame.functionName, frame.url, frame.lineNumber, frame.columnNumber]);
		functions.set(key, { frame, micros: (functions.get(key)?.micros ?? 0) + microsById.get(id)! });
	}
	return [...functions.values()]
		.sort((one, other) => other.micros - one.micros)
		.slice(0, count)
		.map(({ frame, micros }) => ({
			frame,
			selfMs: micros / 1_000,
			share: micros / Math.max(1, profile.endTime - profile.startTime),
		}));
}

/** A sample lasts until the next one. V8 sometimes reports two in the wrong order. */
function forEachSample(profile: CpuProfile, use: (id: number, micros: number) => void): void {
	const { samples = [], timeDeltas = [], startTime, endTime } = profile;
	let time = startTime;
	samples.forEach((id, at) => {
		time += timeDeltas[at]!;
		use(id, Math.max(0, timeDeltas[at + 1] ?? endTime - time));
	});
}

const byNodeAndThread = (one: ThreadProfile, other: ThreadProfile): number =>
	one.node.localeCompare(other.node, "en", { numeric: true }) || one.thread - other.thread;
