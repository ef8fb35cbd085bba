/**
 * The part of an engine that makes calls, for its program and for the tasks of its threads. It chooses a node for each call,
 * and waits for the outcome.
 */
import type { ClusterEvent, Membership } from "@skein/cluster";
import { countThreads, hashText, type NodeView } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { createScheduler, MIN_INDEXED_NODES } from "@skein/scheduler";
import { CallLog } from "../call/call-log.js";
import type { CallPlan } from "../call/call-plan.js";
import { Dispatcher } from "../call/dispatcher.js";
import type { DispatcherOptions } from "../call/dispatcher-options.js";
import { RetainedArguments } from "../call/ended-call.js";
import type { PlanOverrides } from "../call/merge-options.js";
import type { ResolvedConfig } from "../config/resolved-config.js";
import type { MapList } from "../map/progress-list.js";
import { addedScores } from "../place/for-capabilities.js";
import { CallsView, type ChangingNode } from "./calls-view.js";
import type { Environment } from "./environment.js";
import type { ControlClient } from "./node-control.js";
import type { NodePart } from "./node-part.js";
import { StarvedCalls } from "./starved-calls.js";
import { Upcalls } from "./upcalls.js";

/** The runtime that uses the engine. */
export interface EngineOwner {
	/** The id of each task that it makes begins with this number. */
	readonly origin: number;
	/** The node's services get this when they start. */
	readonly runtime?: unknown;
	/** Returns the control client for the node with that name. If absent, nodes are queried with control messages. */
	readonly questions?: (node: string) => ControlClient;
	planFor(entry: RegisteredFunction, overrides: PlanOverrides | undefined): CallPlan;
	readonly recycle: DispatcherOptions["recycle"];
	/** Lists the maps of tasks. */
	readonly maps?: MapList;
	/** Called when another node has joined, left or changed. */
	readonly onEvent?: (event: ClusterEvent) => void;
}

export interface CallerPart {
	readonly dispatcher: Dispatcher;
	readonly log: CallLog;
	/** Makes the calls of tasks. */
	readonly upcalls: Upcalls;
	/** @internal True if the scheduler has nothing to decide about a call without options: this node takes it, and no other one is idle. */
	mayKeepCalls(): boolean;
	/** Called when something has changed about a node. Without a node, any node may have come or gone. */
	onNodeChange(node?: NodeView): void;
}

/** If `node.maxCalls` is lower, the node counts every nested call. */
const LOW_CALL_LIMIT = 1_000_000;

export function createCallerPart(
	config: ResolvedConfig,
	environment: Environment,
	{ owner, here, membership }: { owner: EngineOwner; here: NodePart; membership: () => Membership },
): CallerPart {
	const { planFor, recycle, maps } = owner;
	const { functions, callClock: clock = environment.clock } = environment;
	const viewOf = (includesCalls: boolean): CallsView =>
		new CallsView({
			self: here.self,
			plain: () => membership().view,
			others: () => membership().members(),
			changed: () => membership().follow(),
			includesCalls,
		});
	const indexed = viewOf(false);
	const withCalls = viewOf(true);
	/**
	 * True if some running call must not be near others. Then the scheduler needs to know of all running calls for each
	 * new one.
	 */
	let isAvoided = false;
	const avoidsAny = (): boolean =>
		here.self.avoids ||
		membership()
			.members()
			.some(({ avoids }) => avoids);
	const log = new CallLog(clock, owner.origin, config.showArguments === true ? new RetainedArguments() : undefined);
	const dispatcher = new Dispatcher({
		node: here.node,
		scheduler: createScheduler({
			seed: hashText(config.node.name),
			comparisonOperators: true,
			waitForPreferred: false,
			scores: addedScores(),
		}),
		clock,
		log,
		view: (needsRunningCalls) => {
			// The new call may be one that must not be near others.
			if (needsRunningCalls) isAvoided = true;
			if (isAvoided) return withCalls.view;
			const { view } = membership();
			return view.nodes.length < MIN_INDEXED_NODES ? view : indexed.view;
		},
		peer: (name) => membership().find(name),
		peers: () => membership().members(),
		connect: (member) => membership().connect(member),
		missingSeeds: () => membership().missing(),
		isMeeting: () => membership().isMeeting,
		recycle,
		onRemoteCall: environment.onRemoteCall,
		hosts: here.hosts,
		maxPending: config.maxPending,
		window: config.window,
		joinTimeout: config.discovery.joinTimeout,
		questions: owner.questions,
		idleTimeout: config.limits.idleTimeout,
		tenants: config.tenants,
	});
	const hasRules =
		addedScores().length > 0 || Object.keys(config.tenants).length > 0 || config.node.maxCalls < LOW_CALL_LIMIT;
	return {
		dispatcher,
		log,
		upcalls: new Upcalls({
			log,
			dispatcher,
			node: here.node,
			planFor,
			functions,
			maps,
			threads: () => countThreads(membership().view),
			starved: new StarvedCalls(clock),
			areThreadsIdle: environment.enter === undefined ? () => here.hosts?.areThreadsIdle() === true : undefined,
		}),
		mayKeepCalls: () =>
			!(hasRules || isAvoided || here.self.draining || here.self.taints.length > 0) &&
			membership()
				.members()
				.every(({ threads, running, suspended = 0 }) => threads === 0 || running - suspended >= threads),
		onNodeChange(node) {
			// All nodes are scanned only to find out whether the last such call has ended.
			if (isAvoided || node === undefined || (node as ChangingNode).avoids) isAvoided = avoidsAny();
			dispatcher.onViewChange(node);
		},
	};
}
