/**
 * Makes calls inside a worker thread. When a task spawns a call, it asks its node, which places the call like its own
 * ones. A *direct* call bypasses the node, because its callee is in this thread or in a neighbouring one.
 *
 * A call has no more time than the task that makes it has left. The node keeps the tree of calls and aborts it from the
 * root. So a task that does not react to its own abort cannot delay the abort of the calls that it has made. Direct
 * calls, and the calls of direct tasks, are aborted by this thread.
 */

import { detachMarked, kindsWritten } from "@skein/codec";
import {
	AbortMode,
	bareFrame,
	type Clock,
	callClock,
	callTracing,
	type Explanation,
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	type StreamWindow,
} from "@skein/kernel";
import {
	type ChannelServer,
	contextSection,
	findCurrentTask,
	type NestedCalls,
	type RunningTask,
	sharedInResults,
	type TellCounter,
} from "@skein/pool/thread";
import { realmFunctions } from "@skein/registry";
import { CallEncoder, withSections } from "../call/call-encoder.js";
import { isTell } from "../call/is-tell.js";
import type { CallFailure, HandleOwner, OutgoingCall } from "../call/outgoing-call.js";
import { decodeFailure, mayHaveRun, PendingCalls } from "../call/pending-calls.js";
import { copiesOf } from "../call/prefer-copies.js";
import type { SpawnedCall } from "../call/spawned-call.js";
import { isTimedTell } from "../call/tell-progress.js";
import type { Caller } from "../caller.js";
import { fetchToSend, holdInside } from "../kept/fetch-inside.js";
import { MapReports } from "../map/progress-reports.js";
import { isTraced } from "../trace/open-tracing.js";
import { DirectActivity } from "./direct-activity.js";
import { DirectMessages, type RingAccess } from "./direct-messages.js";
import { LocalSpawns } from "./local-spawns.js";
import { definitionOf, sectionsOf } from "./relay-sections.js";
import { RunCall } from "./run-call.js";
import { type CallSettler, inherit, TaskCall } from "./task-call.js";

export class ThreadCaller implements Caller, NestedCalls, CallSettler {
	readonly clock: Clock;
	readonly functions = realmFunctions;
	readonly origin: number;
	readonly streams: StreamWindow;
	readonly maps: MapReports;
	placer: HandleOwner["placer"] = undefined;
	begin: HandleOwner["begin"] = undefined;
	readonly node: string | undefined;
	readonly pending: PendingCalls;
	readonly #encoder: CallEncoder;
	readonly #defined: boolean[] = [];
	readonly #ofRuns = new Map<OutgoingCall, RunCall>();
	#server: ChannelServer | undefined;
	#activity: DirectActivity | undefined;
	#messages: DirectMessages | undefined;
	#spawns: LocalSpawns | undefined;
	#sequence = 0;

	constructor(origin: number, streams: StreamWindow, clock: Clock = callClock, node?: string) {
		this.node = node;
		this.clock = clock;
		this.pending = new PendingCalls(clock, (call) => this.#expire(call));
		this.origin = origin;
		this.streams = streams;
		this.maps = new MapReports(clock, (frame) => this.#server!.send(frame));
		this.#encoder = new CallEncoder(origin);
	}

	connect(server: ChannelServer, tells?: TellCounter, rings?: RingAccess): void {
		this.#server = server;
		sharedInResults.fetch = fetchToSend;
		sharedInResults.hold = holdInside;
		const { clock, node } = this;
		if (node === undefined || tells === undefined) return;
		const activity = new DirectActivity(server, tells, clock);
		this.#activity = activity;
		if (server.direct === undefined) return;
		const encode = (call: OutgoingCall, args: readonly unknown[]): Frame => this.#encodeDirect(call, args);
		const relay = (record: TaskCall, frame: Frame, parent: RunningTask | undefined): void => {
			record.nameParent(frame, parent);
			server.send(withSections(frame, sectionsOf(record.call, undefined, undefined)));
		};
		const host = { ...server.direct, caller: this, activity, clock };
		this.#spawns = server.spawns && new LocalSpawns({ ...host, ...server.spawns }, host.inbox);
		this.#messages = new DirectMessages({ ...host, node, encode, relay, rings });
	}

	/** No reply comes any more, so the pending calls must not keep the process alive. A worker thread is terminated instead. */
	close(): void {
		this.pending.close();
	}

	start(call: OutgoingCall, args: readonly unknown[], time?: number): void {
		this.#sequence += 1;
		call.sequence = this.#sequence;
		const parent = findCurrentTask();
		const now = time ?? (call.timeout === 0 && parent?.deadline === undefined ? 0 : this.clock.now());
		if (parent !== undefined && !inherit(call, parent, now)) return;
		if (this.#defined[call.entry.index] !== true) {
			this.#server!.send(definitionOf(call.entry));
			this.#defined[call.entry.index] = true;
		}
		this.pending.add(call, now);
		const record = new TaskCall(call, this, parent);
		call.record = record;
		const isOfRun = (parent?.fence !== undefined || parent?.isForRun === true) && call.entry.service === undefined;
		if (isOfRun) this.#holdRun(call, parent!);
		try {
			const within = callTracing.tracer?.current() ?? parent?.trace;
			const trace = within !== undefined && isTraced(call) ? within : undefined;
			const isNear = call.to?.receiver !== undefined && call.to.node === this.node;
			if (isNear && this.#messages?.send(record, args, parent, trace === undefined && !isOfRun)) call.relay();
			else this.#relay(record, args, parent, trace);
		} catch (error) {
			this.#remove(call);
			throw error;
		}
	}

	#relay(record: TaskCall, args: readonly unknown[], parent: RunningTask | undefined, trace?: Uint8Array): void {
		const { call } = record;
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
		record.nameParent(frame, parent);
		call.relay();
		const isSpawn = parent !== undefined && call.to === undefined && call.entry.service === undefined;
		if (isSpawn && this.#spawns?.keeps(record, frame, parent, kindsWritten === before ? args : undefined)) return;
		this.#server!.send(frame);
		if (call.extras.isKept) this.#sendControl(call, AbortMode.keep);
	}

	#encodeDirect(call: OutgoingCall, args: readonly unknown[]): Frame {
		const before = kindsWritten;
		const frame = this.#encoder.encode(call, args, contextSection(call.extras.context));
		if (kindsWritten !== before) call.hold(args, frame, before);
		if (frame.attachments !== undefined) detachMarked(frame.attachments);
		return frame;
	}

	readonly countTell = (change: 1 | -1): void => this.#activity?.countTell(change);

	onReply(frame: Frame): void {
		// An earlier reply may be in a ring.
		this.#server!.direct?.inbox.poll();
		const call = this.pending.get(frameCall(frame.view, frame.start));
		if (call === undefined) return;
		recordOf(call)!.route?.refresh?.();
		const kind = frameKind(frame.view, frame.start);
		const tells = kind === FrameKind.ok && isTell(call) ? this.#activity?.tells : undefined;
		tells?.onConfirmed();
		if (call.state !== "done") this.receive(call, frame);
		else if (kind < FrameKind.items) {
			tells?.count(0);
			this.#remove(call);
		}
	}

	receive(call: OutgoingCall, frame: Frame): void {
		const kind = frameKind(frame.view, frame.start);
		if (kind >= FrameKind.items) {
			recordOf(call)!.arrived();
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

	succeed(call: OutgoingCall, value?: unknown): void {
		this.#remove(call);
		(call as SpawnedCall).succeed(value);
	}

	fail(call: OutgoingCall, failure: CallFailure): void {
		this.#remove(call);
		call.settleFailure(failure);
	}

	send(call: OutgoingCall, frame: Frame): void {
		(recordOf(call)?.route ?? this.#server!).send(frame);
	}

	abort(call: OutgoingCall): void {
		this.#stop(call, "abort");
	}

	kill(call: OutgoingCall): void {
		this.#stop(call, "kill");
	}

	detach(call: OutgoingCall): void {
		call.ownExtras().detached = true;
		recordOf(call)?.detach();
		recordOf(call)?.route?.detach?.();
		this.#sendControl(call, AbortMode.detach);
		this.#releaseRun(call);
	}

	/** The result of a direct call is on this node anyway, and the caller gets its value. */
	keep(call: OutgoingCall): void {
		call.ownExtras().isKept = true;
		this.#sendControl(call, AbortMode.keep);
	}

	explain(): Explanation {
		return {
			summary: "the call was made by a task, whose node placed it; `skein explain` shows where and why",
			scores: {},
			rejections: {},
		};
	}

	#stop(call: OutgoingCall, how: "abort" | "kill"): void {
		call.abortAsked = true;
		recordOf(call)?.route?.pin?.();
		const route = recordOf(call)?.route;
		// A call that waits for its arguments was never sent.
		if (call.isUnplaced) call.settleFailure({ kind: "cancelled", deadline: false });
		else if (route !== undefined) route.stop(how);
		else this.#sendControl(call, AbortMode[how]);
	}

	/** The call keeps its id until the node has replied, so that this reply cannot reach a later call. */
	#expire(call: OutgoingCall): void {
		// The node has its deadline, or it gets one when its turn has come in this thread.
		if (isTimedTell(call)) return;
		const record = recordOf(call)!;
		record.route?.pin?.();
		if (record.route !== undefined) return void record.route.stop("deadline");
		this.#sendControl(call, AbortMode.abort);
		record.ended();
		this.#releaseRun(call);
		call.settleFailure({ kind: "cancelled", deadline: !call.abortAsked });
	}

	#remove(call: OutgoingCall): void {
		const record = recordOf(call);
		if (record === undefined) return;
		this.pending.remove(call);
		call.record = undefined;
		record.arrived();
		record.ended();
		if (this.#ofRuns.size > 0) this.#releaseRun(call);
	}

	#holdRun(call: OutgoingCall, parent: RunningTask): void {
		this.#ofRuns.set(call, new RunCall(call, parent, () => call.abortAsked || this.abort(call)));
	}

	#releaseRun(call: OutgoingCall): void {
		this.#ofRuns.get(call)?.release?.();
		this.#ofRuns.delete(call);
	}

	/** Does nothing unless the node has the call, or can still get it. */
	#sendControl(call: OutgoingCall, mode: AbortMode): void {
		const record = recordOf(call);
		record?.route?.relay?.();
		if (record !== undefined && record.route === undefined)
			this.#server!.send(bareFrame(FrameKind.abort, call.call, mode));
	}
}

/** Undefined if the call is not pending. */
const recordOf = (call: OutgoingCall): TaskCall | undefined => call.record as TaskCall | undefined;
