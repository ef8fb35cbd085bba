/** The calls that explored code makes, to functions, actors and services: which of them nobody awaits, and which never end. */
import { isSkeinError, type WatchedCall } from "@skein/kernel";
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { Machine } from "../machine.js";
import { PROGRAM } from "../simulated-cluster.js";

/** Who makes a call or takes a lock: a task, or the program. */
export interface Initiator {
	readonly machine: Machine | undefined;
	readonly task: RunningTask | undefined;
}

export interface TrackedCall extends Initiator {
	readonly call: WatchedCall;
	/** Logical timestamps, which count the starts and ends of all calls. `repliedAt` is infinite while there is no outcome. */
	readonly sentAt: number;
	repliedAt: number;
}

export const currentInitiator = (): Initiator => ({ machine: Machine.here(), task: findCurrentTask() });
export const isAlive = ({ machine }: Initiator): boolean => machine?.isOver !== true;
/** The ids of functions begin with their package and module. */
export const shortName = (id: string): string => id.slice(id.lastIndexOf("/") + 1);

const RUN_WAIT_IDS = /^skein\/durable\/(?:end|hold|output)$/;

export class ProgramCalls {
	readonly all: TrackedCall[] = [];
	readonly pending = new Set<TrackedCall>();
	/** The names of the tasks that are messages of actors, such as `Cart.add`, by their ids. */
	readonly names = new Map<string, string>();
	/** Requests to services whose responses have not been awaited. */
	readonly #unawaited = new Set<Initiator & { readonly method: string }>();
	#runWaits = 0;
	#logicalTime = 0;

	/** Whether the program waits for the result or the stream of a run. */
	get awaitsRun(): boolean {
		return this.#runWaits > 0;
	}

	nameOf({ task }: Initiator): string {
		return task === undefined ? "the program" : (this.names.get(task.id) ?? shortName(task.function));
	}

	calleeOf({ call }: TrackedCall): string {
		return this.names.get(call.id) ?? shortName(call.entry.id);
	}

	/** Returns a number that is greater than all earlier ones. */
	now(): number {
		this.#logicalTime += 1;
		return this.#logicalTime;
	}

	onSpawn(call: WatchedCall): void {
		const { entry, plan } = call;
		if (RUN_WAIT_IDS.test(entry.id) && Machine.here()?.name === PROGRAM) {
			this.#runWaits += 1;
			onSettled(call, () => {
				this.#runWaits -= 1;
			});
		}
		// Skein itself makes these.
		if (entry.service !== undefined || /^\$?skein\//.test(entry.id) || plan.overrides?.fence !== undefined) return;
		const tracked = { ...currentInitiator(), call, sentAt: this.now(), repliedAt: Number.POSITIVE_INFINITY };
		this.all.push(tracked);
		this.pending.add(tracked);
		onSettled(call, () => {
			tracked.repliedAt = this.now();
			this.pending.delete(tracked);
		});
	}

	/** Returns a promise of the same response, which records whether it is awaited. */
	trackRequest<T>(method: string, response: Promise<T>): Promise<T> {
		const request = { ...currentInitiator(), method };
		this.#unawaited.add(request);
		response.catch(() => undefined);
		// `await` and `then` both read this.
		return Object.defineProperty(response, "constructor", {
			get: () => {
				this.#unawaited.delete(request);
				return Promise;
			},
		});
	}

	/** Describes a request or a failed call that was never awaited. Undefined if there is none. */
	findUnawaited(): string | undefined {
		const request = [...this.#unawaited].find(isAlive);
		if (request !== undefined)
			return `${this.nameOf(request)} calls ${request.method} and does not await it. Await it, or add .catch(…) if its outcome does not matter`;
		const failed = this.all.find(
			({ call, ...initiator }) =>
				call.status === "threw" && !call.awaited && !call.detached && !isSkeinError(call.value) && isAlive(initiator),
		);
		if (failed === undefined) return undefined;
		return `${this.nameOf(failed)} calls ${this.calleeOf(failed)} and does not await it, so its error is unhandled (${String(failed.call.value)}). Await it, or call detach() on its handle`;
	}

	/** The calls without an outcome that are not meant to keep running. */
	unsettled(): readonly TrackedCall[] {
		return [...this.pending].filter(
			({ call, ...initiator }) => !call.detached && !call.plan.background && isAlive(initiator),
		);
	}
}

/** Observing the promise must not count as awaiting it. */
function onSettled(call: WatchedCall, ended: () => void): void {
	const { awaited } = call;
	Promise.prototype.then.call(call.promise, ended, ended);
	call.awaited = awaited;
}
