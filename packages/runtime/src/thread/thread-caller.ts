/**
 * Makes calls inside a worker thread. When a task spawns a call, it asks its node, which places the call like its own
 * ones.
 *
 * A call has no more time than the task that makes it has left. The node keeps the tree of calls and aborts it from the
 * root. So a task that does not react to its own abort cannot delay the abort of the calls that it has made.
 */

import { detachMarked, kindsWritten } from "@skein/codec";
import {
	AbortMode,
	bareFrame,
	type Clock,
	callClock,
	callTracing,
	type Explanation,
	encodeSection,
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	NO_CALL,
	SectionTag,
	SkeinError,
	type StreamWindow,
	setFrameOrigin,
	waitWatch,
} from "@skein/kernel";
import {
	type ChannelServer,
	contextSection,
	encodeDefinition,
	findCurrentTask,
	type NestedCalls,
	type RunningTask,
	sharedInResults,
} from "@skein/pool/thread";
import { type RegisteredFunction, realmFunctions } from "@skein/registry";
import { CallEncoder, FOR_RUN } from "../call/call-encoder.js";
import { type CallPlan, joinSections } from "../call/call-plan.js";
import type { Gang, GangMember } from "../call/gang.js";
import type { HandleOwner, OutgoingCall } from "../call/outgoing-call.js";
import { decodeFailure, mayHaveRun, PendingCalls } from "../call/pending-calls.js";
import { type Copies, copiesOf } from "../call/prefer-copies.js";
import type { RelayOptions } from "../call/relay-call.js";
import type { Caller } from "../caller.js";
import { fetchToSend, holdInside } from "../kept/fetch-inside.js";
import { MapReports } from "../map/progress-reports.js";
import { isTraced, traceSection } from "../trace/open-tracing.js";
import { RunCall } from "./run-call.js";

export class ThreadCaller implements Caller, NestedCalls {
	readonly clock: Clock;
	readonly functions = realmFunctions;
	readonly origin: number;
	readonly streams: StreamWindow;
	readonly maps: MapReports;
	placer: HandleOwner["placer"] = undefined;
	begin: HandleOwner["begin"] = undefined;
	readonly node: string | undefined;
	readonly #pending: PendingCalls;
	readonly #encoder: CallEncoder;
	readonly #defined = new Set<number>();
	/** What to call when a call has ended for which its task waits. */
	readonly #waits = new Map<OutgoingCall, () => void>();
	readonly #ofRuns = new Map<OutgoingCall, RunCall>();
	#server: ChannelServer | undefined;
	#sequence = 0;

	constructor(origin: number, streams: StreamWindow, clock: Clock = callClock, node?: string) {
		this.node = node;
		this.clock = clock;
		this.#pending = new PendingCalls(clock, (call) => this.#expire(call));
		this.origin = origin;
		this.streams = streams;
		this.maps = new MapReports(clock, (frame) => this.#server!.send(frame));
		this.#encoder = new CallEncoder(origin);
	}

	connect(server: ChannelServer): void {
		this.#server = server;
		sharedInResults.fetch = fetchToSend;
		sharedInResults.hold = holdInside;
	}

	start(call: OutgoingCall, args: readonly unknown[]): void {
		const server = this.#server!;
		this.#sequence += 1;
		call.sequence = this.#sequence;
		const parent = findCurrentTask();
		if (parent !== undefined && !this.#inherit(call, parent)) return;
		this.#define(call.entry);
		this.#pending.add(call);
		const goesOn = waitWatch.begin?.();
		if (goesOn !== undefined) this.#waits.set(call, goesOn);
		if ((parent?.fence !== undefined || parent?.isForRun) && call.entry.service === undefined)
			this.#holdRun(call, parent);
		try {
			const within = callTracing.tracer?.current() ?? parent?.trace;
			const trace = within !== undefined && isTraced(call) ? within : undefined;
			const before = kindsWritten;
			let frame = this.#encoder.encode(call, args, sectionsOf(call, trace, undefined));
			if (kindsWritten !== before) {
				call.hold(args, frame, before);
				const copies = copiesOf(args);
				if (copies !== undefined) frame = this.#encoder.encode(call, args, sectionsOf(call, trace, copies));
			}
			if (frame.attachments !== undefined) detachMarked(frame.attachments);
			// Its result may be kept, and then lost.
			if (call.plan.idempotent) call.remember(frame);
			setFrameOrigin(frame.view, frame.start, parent === undefined || parent.isOver ? NO_CALL : parent.call);
			call.relay();
			server.send(frame);
			if (call.extras.isKept) this.#sendControl(call, AbortMode.keep);
		} catch (error) {
			this.#remove(call);
			throw error;
		}
	}

	onReply(frame: Frame): void {
		const call = this.#pending.get(frameCall(frame.view, frame.start));
		if (call === undefined) return;
		const kind = frameKind(frame.view, frame.start);
		if (kind >= FrameKind.items) {
			call.onStream(frame);
			return;
		}
		const isHidden = this.#ofRuns.size > 0 && this.#ofRuns.get(call)?.onReply(kind) === false;
		this.#remove(call);
		// A later abort of the pending handle must not reach the node.
		if (isHidden) call.abortAsked = true;
		else if (kind !== FrameKind.lost) call.settleReply(frame);
		else call.settleFailure({ kind: "lost", mayHaveRun: mayHaveRun(frame), error: decodeFailure(frame) });
	}

	send(_call: OutgoingCall, frame: Frame): void {
		this.#server!.send(frame);
	}

	abort(call: OutgoingCall): void {
		call.abortAsked = true;
		// A call that waits for its arguments was never sent.
		if (call.isUnplaced) call.settleFailure({ kind: "cancelled", deadline: false });
		else this.#sendControl(call, AbortMode.abort);
	}

	kill(call: OutgoingCall): void {
		if (call.isUnplaced) this.abort(call);
		else {
			call.abortAsked = true;
			this.#sendControl(call, AbortMode.kill);
		}
	}

	detach(call: OutgoingCall): void {
		call.ownExtras().detached = true;
		this.#sendControl(call, AbortMode.detach);
		this.#releaseRun(call);
	}

	keep(call: OutgoingCall): void {
		call.ownExtras().isKept = true;
		if (call.state === "relayed") this.#sendControl(call, AbortMode.keep);
	}

	explain(): Explanation {
		return {
			summary: "the call was made by a task, whose node placed it; `skein explain` shows where and why",
			scores: {},
			rejections: {},
		};
	}

	/** Returns false if the task has no time left or was aborted, or no node is left for the call. The call has then ended. */
	#inherit(call: OutgoingCall, parent: RunningTask): boolean {
		if (parent.unschedulable !== undefined && call.to === undefined && !call.plan.local && !call.plan.waitForNodes) {
			const error = new SkeinError("SKEIN_NODE_DRAINING", `${call.entry.id} cannot run: ${parent.unschedulable}`);
			call.settleFailure({ kind: "unplaced", error });
			return false;
		}
		// It was done in time. What continues after it, such as a timer or a search that others wait for, has no deadline.
		if (parent.isOver && !parent.aborted) return true;
		const left = parent.left(this.clock.now());
		if (call.timeout === 0 || left < call.timeout) call.timeout = Number.isFinite(left) ? left : 0;
		if (left > 0 && !parent.aborted) return true;
		call.settleFailure({ kind: "cancelled", deadline: !parent.aborted });
		return false;
	}

	#expire(call: OutgoingCall): void {
		this.#sendControl(call, AbortMode.abort);
		this.#remove(call);
		call.settleFailure({ kind: "cancelled", deadline: !call.abortAsked });
	}

	#remove(call: OutgoingCall): void {
		this.#pending.remove(call);
		this.#waits.get(call)?.();
		this.#waits.delete(call);
		if (this.#ofRuns.size > 0) this.#releaseRun(call);
	}

	#holdRun(call: OutgoingCall, parent: RunningTask): void {
		this.#ofRuns.set(call, new RunCall(call, parent, () => call.abortAsked || this.abort(call)));
	}

	#releaseRun(call: OutgoingCall): void {
		this.#ofRuns.get(call)?.release?.();
		this.#ofRuns.delete(call);
	}

	#sendControl(call: OutgoingCall, mode: AbortMode): void {
		this.#server!.send(bareFrame(FrameKind.abort, call.call, mode));
	}

	#define(entry: RegisteredFunction): void {
		if (this.#defined.has(entry.index)) return;
		if (entry.module === undefined)
			throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", `${entry.id}: its module is not known`);
		const { index, id, fullId = id, module, options, contract, serves, calls, isForeign } = entry;
		this.#server!.send(encodeDefinition({ index, id: fullId, module, options, contract, serves, calls, isForeign }));
		this.#defined.add(index);
	}
}

function sectionsOf(
	call: OutgoingCall,
	trace: Uint8Array | undefined,
	copies: Copies | undefined,
): Uint8Array | undefined {
	const requested = relaySectionOf(call, copies);
	const { context, isForRun } = call.extras;
	if (trace === undefined && context === undefined && !isForRun) return requested;
	return joinSections(requested, trace && traceSection(trace), contextSection(context), isForRun ? FOR_RUN : undefined);
}

/** What the node must know about the call, besides its function's options. Undefined if nothing. */
function relaySectionOf(
	{ call, plan, extras: { gang }, to }: OutgoingCall,
	copies: Copies | undefined,
): Uint8Array | undefined {
	const { overrides, local } = plan;
	if (overrides === undefined && !local && copies === undefined) return to?.section;
	const isShared = gang === undefined && copies === undefined;
	let section = isShared ? planSections.get(plan) : undefined;
	if (section === undefined) {
		const requested: RelayOptions = {
			...overrides,
			...(local ? { local } : {}),
			...(gang === undefined ? {} : { member: memberOf(gang, call) }),
			...(copies === undefined ? {} : { copies }),
		};
		section = encodeSection(SectionTag.placement, Buffer.from(JSON.stringify(requested)));
		if (isShared) planSections.set(plan, section);
	}
	return to === undefined ? section : Buffer.concat([section, to.section]);
}

const planSections = new WeakMap<CallPlan, Uint8Array>();

/** The id of the first member that is sent identifies the gang. */
function memberOf(gang: Gang<OutgoingCall>, call: number): GangMember {
	gang.first ??= call;
	return { first: gang.first, size: gang.size, strategy: gang.strategy };
}
