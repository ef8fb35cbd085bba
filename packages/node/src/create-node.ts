/**
 * The inbox of one node. It admits calls against its own ledger, passes them to the threads, and drains the node.
 *
 * The caller chooses the node, and the threads read the payloads.
 *
 * N1  a call that is not admitted never runs, and its refusal says so.
 * N2  a call's resources are released when the call completes, and not earlier.
 * N3  while the node drains it admits only the calls of its own tasks, and calls that have started finish. Calls from other nodes that have not
 *     started are returned to those nodes.
 * N4  a call is preempted by one of higher priority only if it has not started, or was declared as preemptible.
 * N5  a reservation for a member of a gang is held for it alone, until the member arrives or its caller releases
 *     it.
 * N6  a call that the node stops has ended when its grace period is over, whatever its task does.
 * N8  calls to services that hold no resources are internal: they are admitted while the node drains,
 *     draining does not wait for them, and no taint stops them.
 * N7  when a call is aborted, the calls that its task made are aborted too, whatever the task itself does. The call
 *     releases its resources when its grace period is over, at the latest.
 * N9  a call that preempts waits here only while calls are stopping. If others have got the freed capacity, it is refused.
 *     If its caller could not send it again, it keeps waiting, but no longer keeps other calls out.
 */
import { failureFrame } from "@skein/codec";
import {
	bareFrame,
	type CallClaim,
	type CallGroup,
	type Frame,
	FrameKind,
	keepFrame,
	type NodeDescription,
	type NodeState,
	type Pool,
	type ResourceAmounts,
	SkeinError,
	setFrameCall,
	writeDevices,
} from "@skein/kernel";
import type { AdmittedCall, CallOwner, ReplySink } from "./admitted-call.js";
import { Allocations, findVictims } from "./allocations.js";
import { CallTally } from "./call-tally.js";
import type { Node, NodeOptions } from "./node.js";
import { draining, lacks, stateOf } from "./node-reports.js";
import { AwaitedCalls, abortCalls, giveCallsBack, HostedCalls } from "./unqueued-calls.js";

export function createNode(options: NodeOptions): Node {
	return new Inbox(options);
}

class Inbox implements Node {
	readonly #options: NodeOptions;
	readonly #allocations: Allocations;
	readonly #tally: CallTally;
	#description: NodeDescription;
	#running = 0;
	suspended = 0;
	draining = false;
	#drained: (() => void)[] = [];
	readonly #awaited = new AwaitedCalls();
	readonly #hosted = new HostedCalls();
	#onAdmitted: ((call: AdmittedCall) => void) | undefined;

	constructor(options: NodeOptions) {
		this.#options = options;
		this.#description = options.description;
		this.#allocations = Allocations.of(options.description, options.quotas);
		this.#tally = new CallTally(options.functionOf);
	}

	get description(): NodeDescription {
		return this.#description;
	}

	get running(): number {
		return this.#running - this.#hosted.business;
	}

	get free(): ResourceAmounts {
		return this.#allocations.free;
	}

	get gpuFree(): readonly number[] | undefined {
		return this.#allocations.gpuFree;
	}

	get avoids(): boolean {
		return this.#tally.avoids;
	}

	groups(): readonly CallGroup[] {
		return this.#tally.groups();
	}

	submit(call: AdmittedCall, frame: Frame): SkeinError | undefined {
		// The call's reservation is honoured even if the node has started to drain.
		const refusal = call.claim?.reservation ? undefined : this.#refusal(0, call.host !== undefined || call.isNested);
		if (refusal !== undefined) return refusal;
		if (call.claim === undefined) {
			this.#admit(call, undefined, frame);
			return undefined;
		}
		const held = this.#hold(call.sink, call.claim);
		if (typeof held !== "string") this.#admit(call, held, frame);
		else if (!this.#allocations.mayEverTake(call.claim)) return lacks(this.#description, held, "SKEIN_UNSCHEDULABLE");
		else if (!this.#preempt(call, frame)) return lacks(this.#description, held);
		return undefined;
	}

	/** @param grace how many milliseconds the task has before the threads abandon it */
	abort(call: AdmittedCall, grace: number = this.#graceOf(call)): void {
		if (call.answered) return;
		if (!this.#awaited.has(call)) this.#poolOf(call).abort(call, grace);
		else call.onReply(bareFrame(FrameKind.cancelled, call.call));
		call.children?.abort();
	}

	withdraw(call: AdmittedCall): boolean {
		return !this.#awaited.has(call) && call.withdraw(this.#options.pool);
	}

	frameOf(call: AdmittedCall): Frame | undefined {
		return this.#poolOf(call).frameOf?.(call);
	}

	stream(call: AdmittedCall, frame: Frame): void {
		if (call.channel === undefined) return;
		setFrameCall(frame.view, frame.start, call.id);
		call.channel.send(frame);
	}

	kill(call: AdmittedCall): void {
		if (this.#awaited.has(call)) this.abort(call);
		if (call.answered) return;
		this.#poolOf(call).kill(call);
		call.children?.abort();
	}

	abandon(sink: ReplySink): readonly number[] {
		for (const id of [...(sink.reserved?.keys() ?? [])]) this.release(sink, id);
		return abortCalls(sink, (call) => this.abort(call));
	}

	reserve(sink: ReplySink, id: number, claim: CallClaim, isNested = false): SkeinError | undefined {
		const refusal = this.#refusal(sink.reserved?.size, isNested);
		if (refusal !== undefined) return refusal;
		const held = this.#allocations.take(claim);
		if (typeof held === "string") return lacks(this.#description, held);
		sink.reserved ??= new Map();
		sink.reserved.set(id, held);
		this.#options.onChange();
		return undefined;
	}

	release(sink: ReplySink, id: number): void {
		const held = sink.reserved?.get(id);
		if (held === undefined) return;
		sink.reserved!.delete(id);
		this.#giveBack(held);
	}

	calls(): readonly AdmittedCall[] {
		return [...(this.#options.pool.calls() as readonly AdmittedCall[]), ...this.#hosted.work];
	}

	stop(call: AdmittedCall, error: SkeinError): void {
		// The capacity of such a task is needed, so its thread is ended even if it only waits for something.
		if (!call.stop(error, (stopped) => this.abort(stopped, Number.POSITIVE_INFINITY))) return;
		this.#options.clock.schedule(this.#graceOf(call), () => {
			if (!call.answered) this.#poolOf(call).kill(call);
		});
	}

	watch(onAdmitted: ((call: AdmittedCall) => void) | undefined): void {
		this.#onAdmitted = onAdmitted;
	}

	describe(description: NodeDescription): void {
		this.#description = description;
	}

	state(): NodeState {
		return stateOf(this);
	}

	drain(): Promise<void> {
		const begins = !this.draining;
		this.draining = true;
		this.#options.onChange();
		if (begins) giveCallsBack(this.#options.pool, this.#awaited, draining(this.#description));
		if (this.#running === this.#hosted.business) return Promise.resolve();
		return new Promise((resolve) => this.#drained.push(resolve));
	}

	readonly #graceOf = ({ claim }: AdmittedCall): number => claim?.stopGrace ?? this.#options.stopGrace;

	readonly #poolOf = (call: AdmittedCall): Pool => call.host ?? this.#options.pool;

	/**
	 * @param reserved the number of calls that will still arrive
	 * @param isNeeded true if a task of this node has made the call, or if it is for something here that others still need while it drains
	 */
	#refusal(reserved = 0, isNeeded = false): SkeinError | undefined {
		const { name } = this.#description;
		const { maxCalls } = this.#options;
		if (this.draining && !isNeeded) return draining(this.#description);
		if (this.#running + reserved < maxCalls) return undefined;
		return new SkeinError("SKEIN_NODE_OVERLOADED", `node ${name} is at its limit of ${this.#running} calls`);
	}

	/** Returns what the call holds from now on, or a message that says what is missing. */
	#hold(sink: ReplySink, claim: CallClaim): CallClaim | string {
		if (this.#awaited.goBefore(claim)) return "capacity: a call of higher priority is waiting for it";
		if (!claim.reservation) {
			const held = this.#allocations.take(claim);
			if (typeof held !== "string" && held.amounts !== undefined) this.#options.onChange();
			return held;
		}
		const reserved = sink.reserved?.get(claim.reservation);
		if (reserved === undefined) return "the resources reserved for the call: the reservation was released";
		sink.reserved!.delete(claim.reservation);
		return { ...claim, ...reserved };
	}

	#admit(call: AdmittedCall, held: CallClaim | undefined, frame: Frame): void {
		if (held?.gpus !== undefined && call.claim?.gpus === undefined) writeDevices(frame, held.gpus);
		this.#enter(call, held);
		this.#tally.add(call.target, held);
		this.#start(call, frame);
	}

	#enter(call: AdmittedCall, held: CallClaim | undefined): void {
		this.#running += 1;
		this.#options.onLoad();
		call.owner = this.#asOwner;
		call.claim = held;
		call.sink.admitted?.add(call);
		if (call.host !== undefined) this.#hosted.add(call);
	}

	#start(call: AdmittedCall, frame: Frame): void {
		try {
			(call.host ?? this.#options.pool).submit(call, frame);
		} catch (error) {
			// The pool is full and will never reply, so the call's resources are released here.
			this.#finished(call);
			throw error;
		}
		if (this.#onAdmitted !== undefined && !call.isBusiness) this.#onAdmitted(call);
	}

	/** A call that may preempt others waits here until those have stopped. */
	#preempt(call: AdmittedCall, frame: Frame): boolean {
		const { claim } = call;
		if (claim?.preempts !== true || claim.reservation) return false;
		// The node decides which devices become free.
		const { gpus: _, ...wanted } = claim;
		const waiting = this.#awaited.all().map((awaited) => awaited.claim);
		const victims = findVictims(wanted, this.calls(), this.#allocations, waiting);
		if (victims === undefined) return false;
		this.#enter(call, undefined);
		this.#awaited.add({ call, claim: wanted, frame: keepFrame(frame) });
		const error = new SkeinError(
			"SKEIN_TASK_EVICTED",
			`node ${this.#description.name} preempted the task for a call of higher priority`,
		);
		for (const victim of victims) this.stop(victim, error);
		this.#admitAwaited();
		return true;
	}

	#admitAwaited(): void {
		for (const { call, claim, frame } of this.#awaited.all()) {
			// A call that the pool refuses at once frees its capacity, which may have admitted this one already.
			if (!this.#awaited.has(call)) continue;
			const held = this.#allocations.take(claim);
			if (typeof held === "string") continue;
			this.#awaited.remove(call);
			call.claim = held;
			this.#tally.add(call.target, held);
			if (held.gpus !== undefined) writeDevices(frame, held.gpus);
			this.#options.onChange();
			try {
				this.#poolOf(call).submit(call, frame);
				this.#onAdmitted?.(call);
			} catch (error) {
				call.onReply(failureFrame(FrameKind.refused, error as SkeinError));
			}
		}
		this.#awaited.reviewSoon(this, this.#options.clock);
	}

	readonly #finished = (call: AdmittedCall): void => {
		call.sink.admitted?.remove(call);
		this.#running -= 1;
		if (call.isSuspended) this.suspended -= 1;
		if (call.host !== undefined) this.#hosted.remove(call);
		this.#options.onLoad();
		const { claim } = call;
		if (this.#awaited.size > 0 && this.#awaited.has(call)) this.#awaited.remove(call);
		else this.#tally.remove(call.target, claim);
		if (claim !== undefined) this.#giveBack(claim);
		if (this.#drained.length === 0 || this.#running > this.#hosted.business) return;
		for (const resolve of this.#drained.splice(0)) resolve();
	};

	readonly #asOwner: CallOwner = {
		finished: this.#finished,
		abort: (call) => this.abort(call),
		suspended: () => {
			this.suspended += 1;
			this.#options.onLoad();
		},
	};

	#giveBack(claim: CallClaim): void {
		this.#allocations.give(claim);
		if (claim.amounts !== undefined) this.#options.onChange();
		if (this.#awaited.size > 0) this.#admitAwaited();
	}
}
