/** One call that a node was asked to run, with the resources that it holds and the sink for its reply. */
import { failureFrame } from "@skein/codec";
import {
	type Abortable,
	bareFrame,
	type CallClaim,
	CancelCause,
	type Frame,
	FrameKind,
	frameKind,
	type Pool,
	type PoolCall,
	type PoolCallChannel,
	type PoolCallPhase,
	type SkeinError,
	SLOT_MASK,
	setFrameCall,
} from "@skein/kernel";

/** Where replies go: to a link, or to the caller on this node. */
export interface ReplySink {
	/** Gets a reply frame with the caller's own call id. The frame is valid only until this returns. */
	reply(frame: Frame): void;
	/** Gets a frame of one of the call's streams, before the reply. It is valid only until this returns. */
	stream(frame: Frame): void;
	/**
	 * The calls of this sink that the node has admitted and not completed. Absent if the sink keeps track of its
	 * calls itself.
	 */
	readonly admitted?: CallIndex<AdmittedCall>;
	/** Written by the node: its reservations for calls of this sink that have not arrived yet, by the ids that the sink gave them. */
	reserved?: Map<number, CallClaim>;
	/** The name of the node or program whose calls these are. Absent for this node's own. */
	readonly caller?: string;
	/** If absent, the caller may call everything on this node. */
	readonly access?: CallerAccess | undefined;
}

export interface CallerAccess {
	/**
	 * Checks that the caller may call the function or actor class with this id.
	 * @throws SKEIN_ACCESS_DENIED
	 */
	checkCall(id: string): void;
	/**
	 * Checks that the caller may use, or write to, this part of a service.
	 * @throws SKEIN_ACCESS_DENIED
	 */
	checkPart(service: string, part: string, purpose?: "write"): void;
	/** Returns whether the caller may use this part of a service. */
	mayUsePart(service: string, part: string): boolean;
}

/** What a call needs from the node that has admitted it. */
export interface CallOwner {
	/** Called when the call completes. */
	finished(call: AdmittedCall): void;
	abort(call: AdmittedCall): void;
	/** Called when the task has started and awaits something. */
	suspended(): void;
}

/** Why a node stops a call. */
interface Verdict {
	/** Undefined if the caller has withdrawn the call. */
	readonly error: SkeinError | undefined;
	/** False once the threads were asked to stop the call, because it may then have run. */
	unstarted: boolean;
}

export class AdmittedCall implements PoolCall, IndexedCall<AdmittedCall> {
	id = 0;
	key: number | undefined = undefined;
	channel: PoolCallChannel | undefined = undefined;
	phase: PoolCallPhase = "new";
	since = 0;
	position = -1;
	estimate = 0;
	aborted = false;
	answered = false;
	/** True if the call should continue when its caller is gone. */
	detached = false;
	isKept = false;
	/** True if a task of this node has made the call while the node drains. @internal */
	isNested = false;
	/** True if the task has started and awaits something. */
	isSuspended = false;
	children: Abortable | undefined = undefined;
	behind: AdmittedCall | undefined = undefined;
	/** The pool that runs the call in place of the node's threads. */
	host: Pool | undefined = undefined;
	/** True if that pool belongs to a service of the node. */
	isServed = false;
	/**
	 * True if a service handles the call and it holds no resources. Such a call is internal to the node, and not work
	 * that was placed on the node. Set when the call is admitted.
	 */
	isBusiness = false;
	/** Its position in the list of its node's hosted calls, and how many of them came before it. */
	hostedAt = 0;
	hostedAfter = 0;
	readonly target: number;
	/**
	 * The call's claim. After admission it includes the devices that the call holds. It is undefined if the call claims
	 * nothing.
	 */
	claim: CallClaim | undefined;
	/** How many tasks of the function may be in flight in one thread. */
	readonly tasks: number | undefined;
	/** Set only for a call that prefers a thread. */
	declare thread: number | undefined;
	readonly sink: ReplySink;
	/** The id that the caller gave the call. */
	readonly call: number;
	/** Set by the node that admitted the call. */
	owner: CallOwner | undefined = undefined;
	/** True after its `runTimeout`. The caller then has its outcome before the threads have replied. */
	#hasTimedOut = false;
	#verdict: Verdict | undefined = undefined;

	constructor(target: number, claim: CallClaim | undefined, sink: ReplySink, call: number) {
		this.target = target;
		this.claim = claim;
		this.tasks = claim?.tasks;
		this.sink = sink;
		this.call = call;
	}

	/** The caller gets the outcome at once. The call holds its resources until its task has stopped. */
	onRunTimeout(): void {
		if (this.answered || this.aborted) return;
		this.#hasTimedOut = true;
		this.sink.reply(bareFrame(FrameKind.cancelled, this.call, CancelCause.runTimeout));
		this.owner?.abort(this);
	}

	onSuspended(): void {
		if (this.answered || this.isBusiness) return;
		this.isSuspended = true;
		this.owner?.suspended();
	}

	onStream(frame: Frame): void {
		if (this.answered || this.#hasTimedOut) return;
		setFrameCall(frame.view, frame.start, this.call);
		this.sink.stream(frame);
	}

	/** True if the node itself decided to stop the call. */
	get stopping(): boolean {
		return this.#verdict !== undefined;
	}

	/**
	 * `abort` asks the threads to stop the call. If the call completes during `abort`, it did not run.
	 * @returns true if the call begins to stop now; false if it was stopping already, or has ended
	 */
	stop(error: SkeinError, abort: (call: AdmittedCall) => void): boolean {
		if (this.#verdict !== undefined) return false;
		const verdict = { error, unstarted: true };
		this.#verdict = verdict;
		abort(this);
		verdict.unstarted = false;
		return !this.answered;
	}

	/** Returns the call to its caller, unless it has started. In that case `takeBack` completes it. */
	giveBack(error: SkeinError, takeBack: (call: AdmittedCall) => boolean): void {
		if (this.#verdict !== undefined) return;
		this.#verdict = { error, unstarted: true };
		if (!takeBack(this)) this.#verdict = undefined;
	}

	/** Completes the call as withdrawn, unless it has started, is being stopped, or belongs to this node or its gang. */
	withdraw(pool: Pool): boolean {
		if (this.#verdict !== undefined || this.aborted || this.host !== undefined || this.claim?.reservation) return false;
		this.#verdict = { error: undefined, unstarted: true };
		if (pool.takeBack(this)) return true;
		this.#verdict = undefined;
		return false;
	}

	onReply(frame: Frame): void {
		// The node may have completed the call because it ends.
		if (this.answered) return;
		this.answered = true;
		if (!this.#hasTimedOut) {
			const outgoing = this.#verdict === undefined ? frame : judge(this.#verdict, frame);
			setFrameCall(outgoing.view, outgoing.start, this.call);
			this.sink.reply(outgoing);
		}
		this.owner?.finished(this);
	}
}

/** Reports the node's decision only for a call that was cut short. A call that ended normally keeps its own outcome. */
function judge({ error, unstarted }: Verdict, frame: Frame): Frame {
	const kind = frameKind(frame.view, frame.start);
	if (kind !== FrameKind.cancelled && kind !== FrameKind.lost) return frame;
	if (error === undefined) return bareFrame(FrameKind.cancelled, 0, CancelCause.withdrawn);
	return failureFrame(unstarted ? FrameKind.refused : FrameKind.lost, error);
}

const PAGE_BITS = 10;
const PAGE_SIZE = 1 << PAGE_BITS;

interface IndexedCall<C> {
	/** The id that the caller gave the call. */
	readonly call: number;
	/** An older call in the same slot. */
	behind: C | undefined;
}

/**
 * The calls of one caller that a node has admitted and not completed, by the id that the caller gave each of them.
 *
 * A caller may reuse a slot while a call that has timed out still runs under it, so a slot may hold several calls.
 *
 * A1  finding a call takes constant time. Whatever ids a caller chooses, they cost at
 *     most 8 MiB of slots.
 */
export class CallIndex<C extends IndexedCall<C>> {
	readonly #pages: ((C | undefined)[] | undefined)[] = [];

	add(call: C): void {
		const page = this.#page(call.call);
		const at = call.call & (PAGE_SIZE - 1);
		call.behind = page[at];
		page[at] = call;
	}

	find(number: number): C | undefined {
		let call = this.#pages[pageOf(number)]?.[number & (PAGE_SIZE - 1)];
		while (call !== undefined && call.call !== number) call = call.behind;
		return call;
	}

	remove(call: C): void {
		const page = this.#page(call.call);
		const at = call.call & (PAGE_SIZE - 1);
		if (page[at] === call) {
			page[at] = call.behind;
			return;
		}
		for (let other = page[at]; other !== undefined; other = other.behind) {
			if (other.behind === call) other.behind = call.behind;
		}
	}

	/** Returns a copy, because calls may come and go while a caller iterates over it. */
	all(): C[] {
		const calls: C[] = [];
		for (const page of this.#pages) {
			for (const newest of page ?? []) for (let call = newest; call !== undefined; call = call.behind) calls.push(call);
		}
		return calls;
	}

	#page(number: number): (C | undefined)[] {
		const index = pageOf(number);
		let page = this.#pages[index];
		if (page === undefined) {
			page = new Array<C | undefined>(PAGE_SIZE).fill(undefined);
			this.#pages[index] = page;
		}
		return page;
	}
}

const pageOf = (number: number): number => (number & SLOT_MASK) >>> PAGE_BITS;
