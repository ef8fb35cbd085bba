/**
 * Creates the engine of one runtime out of three parts: the caller, the node and the cluster. This is the only file in which
 * the core packages are connected. It holds no state.
 */
import type { Membership } from "@skein/cluster";
import type { Clock, NodeChange, NodeDescription, PoolStats, SkeinError } from "@skein/kernel";
import type { AdmittedCall, Node } from "@skein/node";
import { formatTaint, sameTaint, validateRequirement, validateTaint } from "@skein/scheduler";
import type { CallLog } from "../call/call-log.js";
import type { Dispatcher } from "../call/dispatcher.js";
import { explainTask } from "../call/list-tasks.js";
import type { ResolvedConfig } from "../config/resolved-config.js";
import type { ServiceChecks } from "../control.js";
import type { RuntimeMetrics } from "../runtime-metrics.js";
import { createCallerPart, type EngineOwner } from "./caller-part.js";
import { createClusterPart } from "./cluster-part.js";
import type { JoinStages } from "./cluster-warnings.js";
import { ControlHandler } from "./control-handler.js";
import type { DirectReports } from "./direct-reports.js";
import type { Environment } from "./environment.js";
import type { LastReplies } from "./last-replies.js";
import { createNodePart } from "./node-part.js";

export interface Engine {
	readonly node: Node;
	readonly dispatcher: Dispatcher;
	readonly log: CallLog;
	readonly clock: Clock;
	readonly membership: Membership;
	readonly controlHandler: ControlHandler;
	/** The address at which other nodes dial this one. Empty if it does not listen. */
	readonly address: string;
	readonly traffic: Environment["traffic"];
	stats(): PoolStats;
	/** Starts the threads, and loads the functions at these indexes of the node's table in each. */
	warmUp(targets: readonly number[]): Promise<void>;
	serviceMetrics(): RuntimeMetrics["services"];
	serviceChecks(): ServiceChecks | undefined;
	certificateEnds(): RuntimeMetrics["certificateEnds"];
	/**
	 * Listens, and begins to dial the configured addresses. If this fails, everything that was opened is closed again.
	 * @throws SKEIN_TRANSPORT_ADDRESS, SKEIN_TRANSPORT_IN_USE, SKEIN_TRANSPORT_INSECURE
	 */
	open(): Promise<JoinStages>;
	readonly direct: Pick<DirectReports, "open" | "completed">;
	/** Starts the services that have to start with the node. */
	startServices(): Promise<void>;
	/** Applies the authentication and access settings of a reloaded configuration. */
	renew(config: ResolvedConfig): Promise<void>;
	/**
	 * Notifies all tasks that the node is about to end. Calls of other nodes that fail because of that fail with this
	 * error.
	 */
	hurry(error: SkeinError): void;
	/** The call of another node that came over the link with this first task, with this id. */
	findSent(first: string, call: number): AdmittedCall | undefined;
	/** @internal Called when the node begins to stop. */
	trackLastReplies(): LastReplies;
	/** The id of the function at an index of the node's table. */
	functionOf(target: number): string;
	/**
	 * Admits nothing new. Resolves when nothing runs, and nobody needs a service any longer.
	 * @param grace the milliseconds that are left of the grace period
	 */
	drain(grace?: number): Promise<void>;
	/** @internal The number of tells of tasks and actors that have neither arrived nor failed. */
	countUnconfirmedTells(): number;
	/** @internal See `CallHosts`. */
	areThreadsIdle(): boolean;
	/** Resolves when services have released their idle resources. */
	cleanUp(): Promise<void>;
	/** Describes the data that services lose if the node stops now. */
	losses(): Promise<readonly string[]>;
	/** Cancels the calls that have no outcome, with this error. */
	close(error: SkeinError): Promise<void>;
}

export function createEngine(config: ResolvedConfig, environment: Environment, owner: EngineOwner): Engine {
	const { clock, functions } = environment;
	const report = createReporter(clock, () => {
		introduction.stated();
		onNodeChange(here.self);
	});
	const here = createNodePart(config, environment, {
		runtime: owner.runtime,
		onUpcall: (origin, frame) => caller.upcalls.onFrame(origin, frame),
		onOriginClosed: (origin) => caller.upcalls.onClosed(origin),
		awaitsCalls: (origin) => caller.upcalls.awaitsCalls(origin),
		mayKeepCalls: () => caller.mayKeepCalls(),
		onChange: report.soon,
		onLoad: report.later,
		isBoundHere: ({ sink, call }) => sink === dispatcher && dispatcher.pending.get(call)?.plan.local === true,
	});
	const caller = createCallerPart(config, environment, { owner, here, membership: () => cluster.membership });
	const { dispatcher, log, onNodeChange } = caller;
	const change = (wanted: NodeChange, by?: string): void => {
		const before = here.node.description;
		const description = changeDescription(before, wanted);
		here.describe(description);
		if (description !== before) {
			const reason = `${nameChanges(before, description)}${by === undefined ? "" : `, by ${by}`}`;
			owner.onEvent?.({ kind: "changed", node: description.name, reason });
		}
		introduction.described();
		here.pool.reviewNested?.();
		onNodeChange();
	};
	const cluster = createClusterPart(config, environment, {
		here,
		caller,
		change,
		onEvent: owner.onEvent,
		onControl(peer, message) {
			if (controlHandler.receive(peer, message)) return;
			membership.receive(peer, message);
			if (message.kind !== "description") return;
			controlHandler.noteDescribed(peer.name);
			// This may also help calls that wait for other nodes.
			onNodeChange();
		},
	});
	const { membership, introduction } = cluster;
	const controlHandler = new ControlHandler({
		clock,
		name: config.node.name,
		...(owner.questions === undefined ? {} : { questions: owner.questions }),
		membership: () => membership,
		explain: (task) => explainTask(task, dispatcher.pending.values(), owner.origin, (call) => dispatcher.explain(call)),
		links: cluster.links,
		change,
	});
	const forget = functions.onRegistered((added) => {
		membership.refit(added.id);
		introduction.registered(added);
	});
	const engine: Engine = {
		node: here.node,
		dispatcher,
		log,
		clock,
		membership,
		controlHandler,
		get address() {
			return cluster.address;
		},
		traffic: environment.traffic,
		direct: caller.upcalls.direct,
		stats: () => here.pool.stats(),
		warmUp: async (targets) => here.pool.warmUp?.(targets),
		serviceMetrics: () => here.hosts?.services.metrics() ?? {},
		serviceChecks: () => here.hosts?.services,
		certificateEnds: () => environment.certificateEnds?.(),
		async open() {
			try {
				return await cluster.open();
			} catch (error) {
				await engine.close(error as SkeinError);
				throw error;
			}
		},
		startServices: async () => here.hosts?.services.start(),
		async renew(config) {
			cluster.links.restrict(config.access);
			await environment.renewTrust?.(config);
		},
		hurry(error) {
			for (const call of here.node.calls()) {
				const notify = (): void => (call.host ?? here.pool).hurry(call);
				if (call.sink === dispatcher) notify();
				else call.stop(error, notify);
			}
		},
		findSent: (first, call) => cluster.links.findSent(first, call),
		trackLastReplies: cluster.trackLastReplies,
		functionOf: (target) => functions.list[target]?.id ?? "",
		async cleanUp() {
			await here.hosts?.services.cleanUp();
		},
		losses: async () => (await here.hosts?.services.losses()) ?? [],
		countUnconfirmedTells: () => here.hosts?.countUnconfirmedTells() ?? 0,
		areThreadsIdle: () => here.hosts?.areThreadsIdle() !== false,
		async drain(grace = 0) {
			const drained = here.node.drain();
			const tasks = here.pool.calls() as readonly AdmittedCall[];
			here.hosts?.services.beforeDrain({ grace, hasTasks: () => tasks.some(({ answered }) => !answered) });
			await Promise.all([drained, here.hosts?.services.drain()]);
			// Direct tasks may make further calls, and so may tells that look for their actors.
			const { direct } = caller.upcalls;
			for (let idle = direct.idle(); idle !== undefined; idle = direct.idle()) await idle.then(() => here.node.drain());
		},
		async close(error) {
			forget();
			dispatcher.close(error);
			await cluster.close();
			await Promise.all([here.pool.close(), here.hosts?.close()]);
			caller.upcalls.direct.close();
		},
	};
	return engine;
}

const LOAD_REPORT_INTERVAL_MS = 50;

/**
 * Decides when a node reports to its peers. Changes of its resources are reported at most once per turn, and mere load
 * at most every LOAD_REPORT_INTERVAL_MS.
 */
function createReporter(clock: Clock, notify: () => void): { soon(): void; later(): void } {
	let thisTurn = false;
	let armed = false;
	return {
		soon() {
			if (thisTurn) return;
			thisTurn = true;
			queueMicrotask(() => {
				thisTurn = false;
				notify();
			});
		},
		later() {
			if (armed) return;
			armed = true;
			clock.schedule(LOAD_REPORT_INTERVAL_MS, () => {
				armed = false;
				notify();
			});
		},
	};
}

/**
 * Applies a change of labels and taints to the description of a node. It leaves out whatever is not a valid label or
 * taint.
 * Returns the same object if nothing changes.
 */
export function changeDescription(before: NodeDescription, change: NodeChange): NodeDescription {
	const removes = (taint: { key: string; effect: string }): boolean =>
		change.removeTaints.some(
			({ key, effect }) => key === taint.key && (effect === undefined || effect === taint.effect),
		);
	const added = change.addTaints.filter((taint) => validateTaint(taint).length === 0);
	const kept = before.taints.filter((taint) => !removes(taint) && !added.some((other) => sameTaint(other, taint)));
	const labels = Object.entries({ ...before.labels, ...valid(change.setLabels) });
	const description = {
		...before,
		taints: [...kept, ...added],
		labels: Object.fromEntries(labels.filter(([key]) => !change.removeLabels.includes(key))),
	};
	return JSON.stringify(description) === JSON.stringify(before) ? before : description;
}

function valid(labels: NodeChange["setLabels"]): NodeChange["setLabels"] {
	const isLabel = ([key, value]: [string, string]): boolean =>
		validateRequirement({ key, operator: "In", values: [value] }).length === 0;
	return Object.fromEntries(Object.entries(labels).filter(isLabel));
}

/** What has changed, for display: `+old=yes:NoSchedule -zone=eu-1 +zone=eu-2`. */
function nameChanges(before: NodeDescription, after: NodeDescription): string {
	const taintsAndLabelsOf = ({ taints, labels }: NodeDescription): string[] => [
		...taints.map(formatTaint),
		...Object.entries(labels).map(([key, value]) => `${key}=${value}`),
	];
	const [old, now] = [taintsAndLabelsOf(before), taintsAndLabelsOf(after)];
	const gone = old.filter((word) => !now.includes(word)).map((word) => `-${word}`);
	return [...gone, ...now.filter((word) => !old.includes(word)).map((word) => `+${word}`)].join(" ");
}
