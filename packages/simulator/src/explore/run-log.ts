/** The event log of an explored run, in the terms of its program: functions, steps, services, and node faults. */
import { AsyncLocalStorage } from "node:async_hooks";
import type { RunningCall } from "@skein/runtime/environment";
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";

/** The maximum number of lines. */
const MAX_LINES = 12;

/** Something that a node does for the program: it runs a step, or a function. */
export interface Action {
	readonly task: RunningTask;
	/** `step "charge" of sell`, or `sell`. */
	readonly name: string;
	/** The same for each attempt. */
	readonly id: string;
	readonly isRetry: boolean;
	/** The methods of services that it has called, and those of the calls that have not arrived yet. */
	readonly calledMethods: Set<string>;
	readonly inFlight: string[];
	/** How many responses of services may still be lost, because the step is retried after an error. */
	retriesLeft: number;
	readonly lostResponses: string[];
	/** Whether the result of the step is stored. */
	isStored: boolean;
}

/** A node fault, or the recovery from it. */
interface FaultEvent {
	readonly text: string;
	readonly isRecovery: boolean;
	/** The actions that were in flight on the affected nodes. */
	readonly interrupted: readonly Action[];
}

/** One call of a service. */
export interface ServiceCall {
	arrived(): void;
	/** Whether the response is lost, although the service has done its work. */
	isLost(): boolean;
}

const currentStep = new AsyncLocalStorage<Action>();
const isAction = (event: Action | FaultEvent): event is Action => "task" in event;

export class RunLog {
	readonly #events: (Action | FaultEvent)[] = [];
	readonly #tasks = new WeakMap<RunningTask, Action>();
	/** Called at each opportunity for a fault, with the node that is active. */
	onFaultPoint: (node: string) => void = () => undefined;
	/** Whether the next response of a service is lost. */
	shouldLoseResponse: () => boolean = () => false;

	/** Called when code of the program calls a service. */
	onServiceCall(method: string): ServiceCall | undefined {
		const action = this.#currentAction();
		if (action === undefined) return undefined;
		action.calledMethods.add(method);
		action.inFlight.push(method);
		return {
			arrived: () => {
				action.inFlight.splice(action.inFlight.indexOf(method), 1);
				this.onFaultPoint(action.task.node);
			},
			isLost: () => {
				if (action.retriesLeft === 0 || !this.shouldLoseResponse()) return false;
				action.retriesLeft -= 1;
				action.lostResponses.push(method);
				return true;
			},
		};
	}

	/** Runs a step of a durable run. @param retries how often it is retried after an error */
	step(name: string, body: () => unknown, retries: number): unknown {
		const task = findCurrentTask()!;
		const action = this.#begin(task, `step ${JSON.stringify(name)} of ${nameOf(task)}`, `${task.fence!.run} ${name}`);
		action.retriesLeft = retries;
		this.onFaultPoint(task.node);
		return currentStep.run(action, body);
	}

	/** The result of a step of the current run is stored. */
	recordStored(name: string): void {
		const task = findCurrentTask()!;
		const action = this.#events.findLast((event) => isAction(event) && event.id === `${task.fence!.run} ${name}`);
		(action as Action).isStored = true;
		this.onFaultPoint(task.node);
	}

	/** @param running what runs on the node */
	recordKill(node: string, running: readonly RunningCall[], how = "is killed"): void {
		const interrupted = this.#inFlight().filter(({ task }) => task.node === node);
		const isInStep = interrupted.some(({ task }) => task.fence !== undefined);
		const functions = new Set(running.flatMap(({ id, isActor }) => (isActor ? [] : [nameOf({ function: id })])));
		const calls = functions.size === 0 ? "" : ` while it runs ${[...functions].join(", ")}`;
		const actors = running.some(({ isActor }) => isActor) ? `${calls && ","} where actors live` : "";
		const when = isInStep ? " before the result is stored" : `${calls}${actors}`;
		this.#events.push({ text: `${node} ${how}${when}`, isRecovery: false, interrupted });
	}

	recordOutage(text: string): void {
		this.#events.push({ text, isRecovery: false, interrupted: this.#inFlight() });
	}

	/** @param isRecovery whether this is the recovery from a fault */
	record(text: string, isRecovery: boolean): void {
		this.#events.push({ text, isRecovery, interrupted: [] });
	}

	/** The relevant events, oldest first. */
	format(): readonly string[] {
		const interruptedBy = (event: Action | FaultEvent): readonly Action[] =>
			isAction(event) ? (event.lostResponses.length > 0 ? [event] : []) : event.interrupted;
		const interrupted = new Set(this.#events.flatMap(interruptedBy).map(({ id }) => id));
		const all = this.#events.filter((event) => interrupted.size === 0 || !isAction(event) || interrupted.has(event.id));
		// Recoveries at the end of the log had no effect on the outcome.
		while (all.at(-1) !== undefined && "isRecovery" in all.at(-1)! && (all.at(-1) as FaultEvent).isRecovery) all.pop();
		const isRepeated = (step: Action): boolean => all.findLast((one) => isAction(one) && one.id === step.id) !== step;
		// The node that has claimed a run may be lost while another one runs its step.
		const isWasted = (step: Action): boolean =>
			interrupted.size === 0 && step.name.startsWith("step ") && !step.isStored && isRepeated(step);
		const shown = all
			.slice(-MAX_LINES)
			.map((event) => describeEvent(event) + (isAction(event) && isWasted(event) ? "; its result is not stored" : ""));
		return all.length > MAX_LINES ? [`(${all.length - MAX_LINES} earlier events)`, ...shown] : shown;
	}

	#inFlight(): readonly Action[] {
		return this.#events.filter(isAction).filter(({ task, isStored }) => !task.isOver && !isStored);
	}

	#currentAction(): Action | undefined {
		const task = findCurrentTask();
		if (task === undefined) return undefined;
		const step = currentStep.getStore();
		if (step !== undefined) return step;
		let action = this.#tasks.get(task);
		if (action === undefined) {
			action = this.#begin(task, nameOf(task), task.fence?.run ?? task.id);
			this.#tasks.set(task, action);
		}
		return action;
	}

	#begin(task: RunningTask, name: string, id: string): Action {
		const isRetry = this.#events.some((event) => isAction(event) && event.id === id);
		const calledMethods = new Set<string>();
		const action = {
			task,
			name,
			id,
			isRetry,
			calledMethods,
			inFlight: [],
			retriesLeft: 0,
			lostResponses: [],
			isStored: false,
		};
		this.#events.push(action);
		return action;
	}
}

/** The ids of functions begin with their package and module. */
const nameOf = ({ function: id }: Pick<RunningTask, "function">): string => id.slice(id.lastIndexOf("/") + 1);

function describeEvent(event: Action | FaultEvent): string {
	if (!isAction(event)) return event.text;
	const { task, name, isRetry, calledMethods, inFlight, lostResponses } = event;
	const again = isRetry ? " again" : "";
	const calls = calledMethods.size === 0 ? "" : `, which calls ${[...calledMethods].join(", ")}${again}`;
	const late = inFlight.length === 0 ? "" : `; the call of ${inFlight.join(", ")} was still in flight at the end`;
	const lostReplies = lostResponses.length === 0 ? "" : `; the reply of ${lostResponses.join(", ")} is lost`;
	return `${task.node} runs ${name}${again}${calls}${lostReplies}${late}`;
}
