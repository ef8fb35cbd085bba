/**
 * Read-only diagnostic queries: what waits and fails in one runtime, the state of one function, and what happened to one call. It costs
 * nothing until it is queried.
 */
import { AbortMode } from "@skein/kernel";
import type { AdmittedCall } from "@skein/node";
import type { CallTimes, HistoryView } from "./call/call-history.js";
import { writeArguments } from "./call/ended-call.js";
import {
	countLately,
	describeFailure,
	type FailureGroup,
	type FunctionState,
	findTaken,
	groupFailures,
	type WaitingCalls,
} from "./call/function-state.js";
import { type EndedTask, isRunning, type ListedCalls, listing, listTasks, type TaskView } from "./call/list-tasks.js";
import type { OutgoingCall } from "./call/outgoing-call.js";
import { ChildCalls, taskIdOf } from "./call/relay-call.js";
import type { Engine } from "./engine/create-engine.js";
import type { ListedMap, MapList } from "./map/progress-list.js";

export interface DiagnosticSnapshot {
	/** The functions that this program or tasks of its node have called: those that wait or fail first, then the busiest. */
	readonly functions: readonly FunctionState[];
	readonly threads: ThreadsState;
	/** The failures among the retained calls, newest first. */
	readonly failures: readonly FailureGroup[];
}

/** The calls in the threads of a node, from any caller. */
export interface ThreadsState {
	readonly threads: number;
	/** The calls that wait for a thread, and for how many milliseconds the longest one has waited. */
	readonly queued: readonly { readonly function: string; readonly count: number; readonly longest: number }[];
	readonly running: readonly { readonly function: string; readonly count: number }[];
}

export interface FunctionDetails {
	/** Absent if no call of the function has ended here. */
	readonly history?: HistoryView;
	/** How many calls of this program each node has. */
	readonly nodes: Readonly<Record<string, number>>;
	readonly tasks: readonly TaskView[];
	readonly ended: readonly EndedTask[];
}

export interface CallDetails {
	readonly task: TaskView | EndedTask;
	/** Present if the call has failed. */
	readonly stack?: string;
	/** Formatted as a string. Absent if the configuration has no `showArguments`, or if they were too large. */
	readonly arguments?: string;
	readonly showsArguments: boolean;
	/** What the call does in this node. */
	readonly inside?: NodeCallState;
	/** How another node, which has the call, finds it: by the first task of the link, and the id of the call there. */
	readonly sentAs?: readonly [first: string, call: number];
}

/** What a call does in the node that has it. */
export interface NodeCallState {
	/** For how many milliseconds it has waited for a thread. Absent if it has one. */
	readonly queued?: number;
	/** The calls of its task that have no outcome. */
	readonly calls: readonly TaskView[];
	readonly threads: ThreadsState;
}

/** The maximum length of each list. */
const MAX_ENTRIES = 100;

export class RuntimeDiagnostics {
	readonly #engine: Engine;
	readonly #listed: ListedCalls;
	readonly #maps: MapList;
	readonly #isListed = listing();

	/** @param listed the calls as they are now */
	constructor(engine: Engine, listed: ListedCalls, maps: MapList) {
		this.#engine = engine;
		this.#listed = listed;
		this.#maps = maps;
	}

	/** @internal Whether a call is open, including those that `metrics().pending` leaves out. */
	get hasOpenCalls(): boolean {
		return Boolean(this.#engine.dispatcher.pending.size || this.#engine.direct?.open);
	}

	/** @internal See `CallHosts`. */
	areThreadsIdle(): boolean {
		return this.#engine.areThreadsIdle();
	}

	/** The maps of this program and of the tasks of its node. */
	maps(): readonly ListedMap[] {
		return this.#maps.list();
	}

	symptoms(): DiagnosticSnapshot {
		const { calls, now } = this.#listed;
		const { log } = this.#engine;
		const open = Map.groupBy(
			calls.filter(({ entry }) => this.#isListed(entry.id)),
			({ entry }) => entry,
		);
		const failed = new Map([...log.recent].reverse().flatMap((call) => (call.stack ? [[call.function, call]] : [])));
		const states = log.figures.remembered.flatMap(({ entry, history }): FunctionState[] => {
			if (!this.#isListed(entry.id)) return [];
			const own = open.get(entry) ?? [];
			open.delete(entry);
			const view = history.read(now, own.map(timesOf(now)));
			const lately = countLately(view);
			const failure = lately.failed > 0 ? describeFailure(view, failed.get(entry.id)) : undefined;
			return [{ ...this.#openState(entry.id, own), ...lately, ...(failure && { failure }) }];
		});
		const none = { ended: 0, failed: 0, endedNow: 0, failedNow: 0, ran: 0 };
		for (const [entry, own] of open) states.push({ ...this.#openState(entry.id, own), ...none });
		const weigh = ({ waiting, failed, open, ended }: FunctionState): number =>
			(waiting?.count ?? 0) * 1e6 + failed * 1e3 + open + ended / 1e6;
		return {
			functions: states.sort((one, other) => weigh(other) - weigh(one)).slice(0, MAX_ENTRIES),
			threads: this.threads(),
			failures: groupFailures(
				log.recent.filter((call) => this.#isListed(call.function)),
				now,
			).slice(0, MAX_ENTRIES),
		};
	}

	/** @param id of the function */
	function(id: string): FunctionDetails {
		const { calls, log, now } = this.#listed;
		const own = calls.filter(({ entry }) => entry.id === id);
		const recent = log.recent.filter((call) => call.function === id);
		const known = this.#engine.log.figures.remembered.find(({ entry }) => entry.id === id);
		const nodes = Map.groupBy(own.filter(isRunning), ({ node }) => node!);
		const { tasks, ended } = listTasks({ ...this.#listed, calls: own, log: { recent } }, { most: MAX_ENTRIES });
		return {
			...(known && { history: known.history.read(now, own.map(timesOf(now))) }),
			nodes: Object.fromEntries([...nodes].map(([node, there]) => [node, there.length])),
			tasks,
			ended,
		};
	}

	/** Undefined if this program has not made the call, or has forgotten it. @param id of the task */
	call(id: string): CallDetails | undefined {
		const { calls, origin } = this.#listed;
		const { log } = this.#engine;
		const showsArguments = log.shown !== undefined;
		const call = calls.find((one) => one.sequence > 0 && taskIdOf(one, origin) === id);
		if (call === undefined) {
			const ended = log.recent.find((one) => one.id === id);
			if (ended === undefined) return undefined;
			const [task] = listTasks({ ...this.#listed, calls: [], log: { recent: [ended] } }).ended;
			const { stack, shown } = ended;
			return (
				task && { task, showsArguments, ...(stack && { stack }), ...(shown && { arguments: writeArguments(shown) }) }
			);
		}
		const shown = log.shown?.get(call);
		const inside = call.here && this.#inside(call.here);
		const first = call.isQueued ? undefined : call.window?.first;
		return {
			task: this.#view([call])[0]!,
			showsArguments,
			...(shown && { arguments: writeArguments(shown) }),
			...(inside && { inside }),
			...(first !== undefined && { sentAs: [first, call.call] }),
		};
	}

	/** Aborts all calls of a function that this program and the tasks of its node have made. Returns how many there were. */
	stop(id: string): number {
		const own = this.#listed.calls.filter(({ entry, abortAsked }) => entry.id === id && !abortAsked);
		for (const call of own) this.#engine.dispatcher.stop(call, AbortMode.abort);
		return own.length;
	}

	/** What this node does with a call of another one. Undefined if it does not have the call. */
	inside(...sentAs: NonNullable<CallDetails["sentAs"]>): NodeCallState | undefined {
		const call = this.#engine.findSent(...sentAs);
		return call && this.#inside(call);
	}

	threads(): ThreadsState {
		const { node, clock } = this.#engine;
		const own = node.calls().filter(({ target }) => this.#isListed(this.#engine.functionOf(target)));
		const isQueued = ({ phase }: AdmittedCall): boolean => phase === "queued";
		const count = (calls: readonly AdmittedCall[]): { function: string; count: number; longest: number }[] =>
			[...Map.groupBy(calls, ({ target }) => target)]
				.map(([target, some]) => ({
					function: this.#engine.functionOf(target),
					count: some.length,
					longest: clock.now() - some.reduce((first, { since }) => Math.min(first, since), clock.now()),
				}))
				.sort((one, other) => other.count - one.count)
				.slice(0, MAX_ENTRIES);
		return {
			threads: node.description.threads,
			queued: count(own.filter(isQueued)),
			running: count(own.filter((call) => !isQueued(call))).map(({ longest: _, ...rest }) => rest),
		};
	}

	#inside({ phase, since, children }: AdmittedCall): NodeCallState {
		return {
			...(phase === "queued" && { queued: this.#engine.clock.now() - since }),
			calls: children instanceof ChildCalls ? this.#view(children.all()) : [],
			threads: this.threads(),
		};
	}

	readonly #view = (calls: readonly OutgoingCall[]): readonly TaskView[] =>
		listTasks({ ...this.#listed, calls, log: { recent: [] } }).tasks;

	#openState(id: string, calls: readonly OutgoingCall[]): Pick<FunctionState, "function" | "open" | "waiting"> {
		const waiting = calls.filter((call) => !isRunning(call) || call.isQueued);
		return { function: id, open: calls.length, ...(waiting.length > 0 && { waiting: this.#waiting(waiting) }) };
	}

	#waiting(calls: readonly OutgoingCall[]): WaitingCalls {
		const { now, origin } = this.#listed;
		const first = calls.reduce((one, other) => ((other.made?.at ?? now) < (one.made?.at ?? now) ? other : one));
		const why = this.#engine.dispatcher.explain(first);
		const taken = findTaken(first, why, this.#engine.membership.view.nodes);
		return {
			count: calls.length,
			task: taskIdOf(first, origin),
			longest: now - (first.made?.at ?? now),
			summary: why.summary,
			...(why.remedy !== undefined && { remedy: why.remedy }),
			...(taken && { taken }),
		};
	}
}

const timesOf =
	(now: number) =>
	(call: OutgoingCall): CallTimes => ({
		made: call.made?.at ?? now,
		taken: isRunning(call) ? (call.entered?.at ?? now) : undefined,
	});
