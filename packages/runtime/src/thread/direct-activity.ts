/**
 * Reports to the node what it has to know of the direct calls of a thread, which it does not see: that there are some,
 * so that it neither exits nor replaces the thread, and how they have ended, for its metrics.
 *
 * The counts also leave before each reply to the node. So the metrics include the calls of a task by the time its result arrives.
 */
import { type Clock, type Frame, FrameKind, frameKind } from "@skein/kernel";
import {
	type BusyFlag,
	type ChannelServer,
	type DirectTasks,
	encodeJsonFrame,
	type TellCounter,
} from "@skein/pool/thread";
import { describeFailure } from "../call/call-log.js";
import { bucketOf } from "../call/call-statistics.js";
import type { CountedCalls, FinalStatus } from "../call/ended-call.js";
import type { CallFailure, OutgoingCall } from "../call/outgoing-call.js";

/** The payload of a frame of the kind `directCalls`. */
export interface DirectReport {
	/** If false, no direct call is in flight, and the next one will be announced. */
	readonly isBusy: boolean;
	/** The same for tells on any path. The node does not know one that waits for the address of its actor. */
	readonly hasTells: boolean;
	readonly open: number;
	readonly ended: readonly CountedCalls[];
}

/** A change is reported after this time. A program with direct calls exits that much later. */
const REPORT_MS = 20;

type Counting = { -readonly [Field in keyof CountedCalls]: CountedCalls[Field] };

const STATUSES: readonly FinalStatus[] = ["ok", "threw", "cancelled", "lost"];

export class DirectActivity {
	readonly tells: TellCounter;
	readonly #server: ChannelServer;
	readonly #busy: BusyFlag;
	/** Undefined if the thread makes no direct calls. Its tells are reported anyway. */
	readonly #tasks: DirectTasks | undefined;
	readonly #clock: Clock;
	readonly #ended = new Map<number, Counting>();
	/** The entry of `#ended` that was used last, and its key. */
	#last: Counting | undefined;
	#lastKey = -1;
	#open = 0;
	#hasTells = false;
	#isBusy = false;
	#isScheduled = false;

	constructor(server: ChannelServer, tells: TellCounter, clock: Clock) {
		this.tells = tells;
		this.#server = server;
		this.#busy = server.busy;
		this.#tasks = server.direct?.tasks;
		this.#clock = clock;
	}

	/**
	 * Called for each direct call, which must be followed by `leaves`.
	 * @param isRingTell its acknowledgement is read late, so the node takes it from `tells` whether it is still in flight
	 */
	begins(isRingTell = false): void {
		if (!isRingTell) this.#busy.hold();
		this.#open += 1;
		if (!this.#isScheduled) this.#schedule();
		if (this.#isBusy) return;
		this.#isBusy = true;
		this.#server.beforeReplies?.(() => this.flush());
		this.#tasks!.beginWatch();
		this.#tasks!.watch(Number.POSITIVE_INFINITY);
		this.#report();
	}

	/** Called when a call is no longer in flight here. */
	leaves(isRingTell = false): void {
		if (!isRingTell) this.#busy.release();
		this.#open -= 1;
		if (!this.#isScheduled) this.#schedule();
	}

	countTell(change: 1 | -1): void {
		// A tell that has failed is reported in a microtask.
		this.#busy.hold();
		this.tells.count(change);
		this.#busy.release();
		if (!this.#isScheduled) this.#schedule();
		if (this.#hasTells) return;
		this.#hasTells = true;
		this.#report();
	}

	/** Counts an outcome. Returns the group of the call, which may still need a description of its failure. */
	count({ entry, sequence }: OutgoingCall, status: FinalStatus | "late", milliseconds: number): Counting {
		const isLate = status === "late";
		const kind = status === "ok" ? 0 : isLate ? STATUSES.length : STATUSES.indexOf(status);
		const key = (entry.index * 8 + kind) * 32 + bucketOf(milliseconds);
		if (key !== this.#lastKey) {
			this.#lastKey = key;
			this.#last = this.#ended.get(key);
		}
		let group = this.#last;
		if (group === undefined) {
			group = { target: entry.index, status: isLate ? "cancelled" : status, isLate, calls: 0, ran: 0, sequence };
			this.#ended.set(key, group);
			this.#last = group;
		}
		group.calls += 1;
		group.ran += milliseconds;
		return group;
	}

	countReply(call: OutgoingCall, reply: Frame, milliseconds: number): void {
		const kind = frameKind(reply.view, reply.start);
		if (kind === FrameKind.ok || kind === FrameKind.cancelled)
			return void this.count(call, kind === FrameKind.ok ? "ok" : "cancelled", milliseconds);
		const group = this.count(call, kind === FrameKind.lost ? "lost" : "threw", milliseconds);
		group.failure ??= describeFailure(reply);
	}

	/** For a call that was lost or refused without a reply of its own. */
	countFailure(call: OutgoingCall, { kind, error }: CallFailure): void {
		const group = this.count(call, kind === "lost" ? "lost" : "threw", 0);
		if (error !== undefined) group.failure ??= describeFailure(error);
	}

	flush(): void {
		if (this.#ended.size > 0) this.#report();
	}

	#schedule(): void {
		this.#isScheduled = true;
		this.#clock.schedule(REPORT_MS, () => {
			this.#server.direct?.inbox.poll();
			this.#isScheduled = false;
			this.#hasTells = this.tells.open > 0;
			if (this.#isBusy && this.#open === 0) this.#tasks!.endWatch();
			this.#isBusy = this.#open > 0;
			this.#report();
		});
	}

	#report(): void {
		const report: DirectReport = {
			isBusy: this.#isBusy,
			hasTells: this.#hasTells,
			open: this.#open,
			ended: [...this.#ended.values()],
		};
		this.#ended.clear();
		this.#lastKey = -1;
		this.#server.send(encodeJsonFrame(FrameKind.directCalls, report));
	}
}
