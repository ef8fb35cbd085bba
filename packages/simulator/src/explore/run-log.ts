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
	readonly isAgain: boolean;
	/** The methods of services that it has called, and those of them that have not got the call yet. */
	readonly asked: Set<string>;
	readonly inFlight: string[];
	/** How many responses of services may still be lost, because the step is retried after an error. */
	spare: number;
	readonly lost: string[];
	/** Whether the result of the step is stored. */
	isStored: boolean;
}

/** A node fault, or the recovery from it. */
interface Fault {
	readonly text: string;
	readonly isEnd: boolean;
	/** What it has cut short. */
	readonly cut: readonly Action[];
}

/** One call of a service. */
export interface ServiceCall {
	arrived(): void;
	/** Whether the response is lost, although the service has done its work. */
	isLost(): boolean;
}

const doing = new AsyncLocalStorage<Action>();
const isAction = (event: Action | Fault): event is Action => "task" in event;

export class RunLog {
	readonly #events: (Action | Fault)[] = [];
	readonly #tasks = new WeakMap<RunningTask, Action>();
	/** Called at each opportunity for a fault, with the node that is active. */
	onMoment: (node: string) => void = () => undefined;
	/** Whether the next response of a service is lost. */
	mayLose: () => boolean = () => false;

	/** Called when code of the program calls a service. */
	asks(method: string): ServiceCall | undefined {
		const action = this.#actionHere();
		if (action === undefined) return undefined;
		action.asked.add(method);
		action.inFlight.push(method);
		return {
			arrived: () => {
				action.inFlight.splice(action.inFlight.indexOf(method), 1);
				this.onMoment(action.task.node);
			},
			isLost: () => {
				if (action.spare === 0 || !this.mayLose()) return false;
				action.spare -= 1;
				action.lost.push(method);
				return true;
			},
		};
	}

	/** Runs a step of a durable run. @param retries how often it is retried after an error */
	step(name: string, body: () => unknown, retries: number): unknown {
		const task = findCurrentTask()!;
		const action = this.#begin(task, `step ${JSON.stringify(name)} of ${nameOf(task)}`, `${task.fence!.run} ${name}`);
		action.spare = retries;
		this.onMoment(task.node);
		return doing.run(action, body);
	}

	/** The result of a step of the current run is stored. */
	stored(name: string): void {
		const task = findCurrentTask()!;
		const action = this.#events.findLast((event) => isAction(event) && event.id === `${task.fence!.run} ${name}`);
		(action as Action).isStored = true;
		this.onMoment(task.node);
	}

	/** @param running what runs on the node */
	killed(node: string, running: readonly RunningCall[], how = "is killed"): void {
		const cut = this.#inFlight().filter(({ task }) => task.node === node);
		const isInStep = cut.some(({ task }) => task.fence !== undefined);
		const functions = new Set(running.flatMap(({ id, isActor }) => (isActor ? [] : [nameOf({ function: id })])));
		const calls = functions.size === 0 ? "" : ` while it runs ${[...functions].join(", ")}`;
		const actors = running.some(({ isActor }) => isActor) ? `${calls && ","} where actors live` : "";
		const when = isInStep ? " before the result is stored" : `${calls}${actors}`;
		this.#events.push({ text: `${node} ${how}${when}`, isEnd: false, cut });
	}

	allStopped(text: string): void {
		this.#events.push({ text, isEnd: false, cut: this.#inFlight() });
	}

	/** @param isEnd whether this is the recovery from a fault */
	happened(text: string, isEnd: boolean): void {
		this.#events.push({ text, isEnd, cut: [] });
	}

	/** The relevant events, oldest first. */
	tell(): readonly string[] {
		const cutBy = (event: Action | Fault): readonly Action[] =>
			isAction(event) ? (event.lost.length > 0 ? [event] : []) : event.cut;
		const cut = new Set(this.#events.flatMap(cutBy).map(({ id }) => id));
		const all = this.#events.filter((event) => cut.size === 0 || !isAction(event) || cut.has(event.id));
		// These had no further effects.
		while (all.at(-1) !== undefined && "isEnd" in all.at(-1)! && (all.at(-1) as Fault).isEnd) all.pop();
		const isRepeated = (step: Action): boolean => all.findLast((one) => isAction(one) && one.id === step.id) !== step;
		// The node that has claimed a run may be lost while another one runs its step.
		const isWasted = (step: Action): boolean =>
			cut.size === 0 && step.name.startsWith("step ") && !step.isStored && isRepeated(step);
		const shown = all
			.slice(-MAX_LINES)
			.map((event) => textOf(event) + (isAction(event) && isWasted(event) ? "; its result is not stored" : ""));
		return all.length > MAX_LINES ? [`(${all.length - MAX_LINES} earlier events)`, ...shown] : shown;
	}

	#inFlight(): readonly Action[] {
		return this.#events.filter(isAction).filter(({ task, isStored }) => !task.isOver && !isStored);
	}

	#actionHere(): Action | undefined {
		const task = findCurrentTask();
		if (task === undefined) return undefined;
		const step = doing.getStore();
		if (step !== undefined) return step;
		let action = this.#tasks.get(task);
		if (action === undefined) {
			action = this.#begin(task, nameOf(task), task.fence?.run ?? task.id);
			this.#tasks.set(task, action);
		}
		return action;
	}

	#begin(task: RunningTask, name: string, id: string): Action {
		const isAgain = this.#events.some((event) => isAction(event) && event.id === id);
		const asked = new Set<string>();
		const action = { task, name, id, isAgain, asked, inFlight: [], spare: 0, lost: [], isStored: false };
		this.#events.push(action);
		return action;
	}
}

/** The ids of functions begin with their package and module. */
const nameOf = ({ function: id }: Pick<RunningTask, "function">): string => id.slice(id.lastIndexOf("/") + 1);

function textOf(event: Action | Fault): string {
	if (!isAction(event)) return event.text;
	const { task, name, isAgain, asked, inFlight, lost } = event;
	const again = isAgain ? " again" : "";
	const calls = asked.size === 0 ? "" : `, which calls ${[...asked].join(", ")}${again}`;
	const late = inFlight.length === 0 ? "" : `; the call of ${inFlight.join(", ")} was still in flight at the end`;
	const lostReplies = lost.length === 0 ? "" : `; the reply of ${lost.join(", ")} is lost`;
	return `${task.node} runs ${name}${again}${calls}${lostReplies}${late}`;
}
