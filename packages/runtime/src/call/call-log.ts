/**
 * Records the outcomes and durations of a dispatcher's calls, and retains the most recent calls. Most programs never read this, so a call
 * costs only a few steps here, and the clock is read once per turn.
 */
import {
	atTurnEnd,
	CancelCause,
	type Clock,
	type Frame,
	FrameKind,
	frameTarget,
	isSkeinError,
	isSuspension,
	SkeinError,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { CallStatistics } from "./call-statistics.js";
import type { CountedCalls, EndedCall, FinalStatus, RetainedArguments, RetainedBytes } from "./ended-call.js";
import { joinStacks, placeOf } from "./join-stacks.js";
import type { CallFailure, OutgoingCall, Timestamp } from "./outgoing-call.js";
import { decodeFailure } from "./pending-calls.js";
import { RelayCall, taskIdOf } from "./relay-call.js";

/** How many finished calls are retained. Failed calls have their own limit, because they are rare and of most interest. */
const MAX_RETAINED = { ok: 500, others: 200 };

interface Ended extends Pick<OutgoingCall, "entry" | "made" | "entered"> {
	readonly status: FinalStatus;
	/** Whether the call timed out. */
	readonly isLate: boolean;
	readonly at: number;
}

export class CallLog {
	readonly #statistics = new CallStatistics();
	readonly #clock: Clock;
	readonly #origin: number;
	readonly shown: RetainedArguments | undefined;
	readonly #ok = new RecentCalls<EndedCall>(MAX_RETAINED.ok);
	readonly #others = new RecentCalls<EndedCall>(MAX_RETAINED.others);
	/** What `moment` returns, or undefined if nobody has asked for it in this turn. */
	now: Timestamp | undefined = undefined;
	/** The call that ended last, and how many in a row have ended like it in this turn. They are counted together. */
	#last: Ended | undefined;
	#repeats = 0;

	/**
	 * @param origin the first half of the ids of this runtime's own calls
	 * @param shown stores the arguments. Absent without `showArguments`
	 */
	constructor(clock: Clock, origin: number, shown?: RetainedArguments) {
		this.#clock = clock;
		this.#origin = origin;
		this.shown = shown;
	}

	/** The time of the first call in this turn. */
	get moment(): Timestamp {
		if (this.now === undefined) {
			this.now = { at: this.#clock.now() };
			atTurnEnd(this.#turnEnds);
		}
		return this.now;
	}

	/** The latest calls, the newest first. */
	get recent(): readonly EndedCall[] {
		return [...this.#ok.all(), ...this.#others.all()].sort((one, other) => other.ended - one.ended);
	}

	get figures(): CallStatistics {
		this.#count();
		return this.#statistics;
	}

	begins(call: OutgoingCall, frame: Frame): void {
		const { start, end, attachments } = frame;
		this.shown?.keep(call, frame);
		call.made ??= this.now ?? this.moment;
		call.sent = end - start;
		if (attachments !== undefined) for (const { byteLength = 0 } of attachments) call.sent += byteLength;
	}

	/** Must be called before the call is settled, because the memory of the frame is reused after that. */
	answered(call: OutgoingCall, kind: number, reply: Frame): void {
		if (kind === FrameKind.ok && !call.abortAsked) this.#onEnded(call, "ok", reply);
		else if (kind === FrameKind.threw && !call.abortAsked)
			this.#onEnded(call, isSuspension(reply) ? "ok" : "threw", reply);
		else {
			const isLate = !call.abortAsked && frameTarget(reply.view, reply.start) !== CancelCause.abort;
			this.#onEnded(call, "cancelled", reply, kind === FrameKind.cancelled && isLate);
		}
	}

	failed(call: OutgoingCall, failure: CallFailure): void {
		const status = failure.kind === "unplaced" ? "threw" : failure.kind;
		this.#onEnded(call, status, failure.error, failure.kind === "cancelled" && failure.deadline);
	}

	/** Adds direct calls that a thread has reported. The first of them, which has this id, is retained. */
	addCounted(entry: RegisteredFunction, counted: CountedCalls, first: Pick<EndedCall, "id" | "node">): void {
		const { status, isLate, calls, failure } = counted;
		const { at } = this.moment;
		const made = { at: at - counted.ran / calls };
		this.#count();
		this.#last = { entry, made, entered: made, status, isLate, at };
		this.#repeats = calls;
		const recent = status === "ok" ? this.#ok : this.#others;
		if (!recent.accepts(at)) return;
		const error = isLate ? "SKEIN_TASK_DEADLINE: it did not finish in time" : failure?.error;
		const times = { made: made.at, entered: made.at, ended: at };
		const unknown = { attempt: 0, sent: 0, received: 0, shown: undefined };
		recent.add({ ...first, function: entry.id, status, ...times, ...unknown, error, stack: failure?.stack });
	}

	#onEnded(call: OutgoingCall, status: FinalStatus, response: Frame | Error | undefined, isLate = false): void {
		const { at } = this.now ?? this.moment;
		const last = this.#last;
		if (
			last?.entry === call.entry &&
			last.entered === call.entered &&
			last.made === call.made &&
			last.status === status &&
			last.isLate === isLate
		)
			this.#repeats += 1;
		else {
			this.#count();
			this.#last = { entry: call.entry, made: call.made, entered: call.entered, status, isLate, at };
			this.#repeats = 1;
		}
		const accepts = (status === "ok" ? this.#ok : this.#others).accepts(at);
		// Nearly all calls end here.
		if (!accepts && call.extras.span === undefined && this.shown === undefined) return;
		const shown = this.shown?.take(call);
		const error = isLate ? outOfTime(call, response) : errorIn(status, response);
		if (call.extras.span !== undefined) call.extras.span.ended(status, error && errorInLine(error));
		if (accepts) this.#keep(call, status, { response, error, shown });
	}

	#keep(
		call: OutgoingCall,
		status: FinalStatus,
		{
			response,
			error,
			shown,
		}: { response: Frame | Error | undefined; error: Error | undefined; shown: RetainedBytes | undefined },
	): void {
		const { entry, node, attempt, made, entered, sent } = call;
		const { at } = this.moment;
		const id = taskIdOf(call, this.#origin);
		(status === "ok" ? this.#ok : this.#others).add({
			id,
			function: entry.id,
			status,
			node,
			attempt,
			made: made?.at ?? at,
			entered: entered?.at,
			ended: at,
			sent,
			received: response === undefined || response instanceof Error ? 0 : response.end - response.start,
			error: error && errorInLine(error),
			stack: error && writeStack(error, call, { id, hasThrown: status === "threw" && error !== response }),
			shown,
		});
	}

	#count(): void {
		if (this.#last === undefined) return;
		const { entry, made, entered, status, isLate, at } = this.#last;
		const failed = isLate || status === "threw" || status === "lost";
		this.#statistics.ends(entry, status, this.#repeats);
		this.#statistics.remember(entry, { made: made?.at ?? at, taken: entered?.at }, at, failed, this.#repeats);
		if (made !== undefined && entered !== undefined)
			this.#statistics.time(entry, entered.at - made.at, at - entered.at, this.#repeats);
		this.#last = undefined;
	}

	readonly #turnEnds = (): void => {
		this.#count();
		this.now = undefined;
	};
}

/** The error of a task is read from its reply. If it cannot be read, the caller gets the same error about that. */
function errorIn(status: FinalStatus, response: Frame | Error | undefined): Error | undefined {
	if (response === undefined || response instanceof Error) return response;
	if (status !== "threw") return undefined;
	try {
		return decodeFailure(response);
	} catch (error) {
		return error as Error;
	}
}

function outOfTime({ timeout, plan }: OutgoingCall, response: Frame | Error | undefined): Error {
	const isRunTimeout =
		response !== undefined &&
		"view" in response &&
		frameTarget(response.view, response.start) === CancelCause.runTimeout;
	const message = isRunTimeout
		? `it exceeded its runTimeout of ${plan.runTimeout} ms`
		: `it did not finish within ${Math.ceil(timeout)} ms`;
	return new SkeinError("SKEIN_TASK_DEADLINE", message);
}

/** The number of calls that are added per second when more calls end at once than the list can hold. */
const MAX_CALLS_PER_SECOND = 25;

/** The most recently finished calls. Under heavy load it samples some of each second, so that the list covers more than an instant. */
export class RecentCalls<T> {
	readonly #capacity: number;
	readonly #kept: T[] = [];
	/** The position of the next call when the list is full. */
	#next = 0;
	#left: number;
	#since = Number.NEGATIVE_INFINITY;

	constructor(capacity: number) {
		this.#capacity = capacity;
		this.#left = capacity;
	}

	/** Whether the next call that ends should be added. @param now in milliseconds */
	accepts(now: number): boolean {
		if (now > this.#since) {
			this.#left = Math.min(this.#capacity, this.#left + ((now - this.#since) * MAX_CALLS_PER_SECOND) / 1000);
			this.#since = now;
		}
		return this.#left >= 1;
	}

	add(one: T): void {
		this.#left -= 1;
		this.#kept[this.#next] = one;
		this.#next = (this.#next + 1) % this.#capacity;
	}

	/** Returns all calls, in no particular order. */
	all(): readonly T[] {
		return this.#kept;
	}
}

/** Limits for an error in one line, and for one with its stack. */
const MAX_LINE_LENGTH = 200;
const MAX_STACK_LENGTH = 4_096;

/** Stack frames in Node.js and in Skein, which do not show where the mistake is. */
const FOREIGN = /^\s+at .*(?:\bnode:|[\\/]node_modules[\\/]skein[\\/]|\(<anonymous>\)$)/;

const titleOf = (error: Error): string => `${isSkeinError(error) ? error.code : error.name}: ${error.message}`;

/** Describes why a call failed, in one line or with its stack. */
const errorInLine = (error: Error): string => titleOf(error).split("\n", 1)[0]!.slice(0, MAX_LINE_LENGTH);

/**
 * Returns where the task threw, on whatever nodes, and below that where this program made the call. The task's own thread adds
 * the second part for a call of a task.
 * @param hasThrown false if the runtime created the error, so that its stack says nothing about the program
 */
function writeStack(error: Error, call: OutgoingCall, { id, hasThrown }: { id: string; hasThrown: boolean }): string {
	const own = hasThrown ? error : Object.assign(new Error(), { stack: titleOf(error) });
	if (!(call instanceof RelayCall)) joinStacks(own, call.site, placeOf(id, call));
	return ownFrames(own);
}

const ownFrames = ({ stack }: Error): string =>
	String(stack)
		.split("\n")
		.filter((line) => !FOREIGN.test(line))
		.join("\n")
		.slice(0, MAX_STACK_LENGTH);

/** Describes the error of a direct call, or the one in its reply. */
export function describeFailure(response: Frame | Error): NonNullable<CountedCalls["failure"]> {
	const error = errorIn("threw", response)!;
	return { error: errorInLine(error), stack: ownFrames(error) };
}
