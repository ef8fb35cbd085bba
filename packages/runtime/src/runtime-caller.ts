/**
 * Assigns ids to the calls of a runtime and encodes them, and queues calls that are made before the engine runs. The dispatcher places
 * them.
 */
import { detachMarked, kindsWritten } from "@skein/codec";
import {
	AbortMode,
	type Attachment,
	type Clock,
	callTracing,
	countThreads,
	defaultStreamWindow,
	drawOrigin,
	type Explanation,
	type Frame,
	KeepAlive,
	keepFrame,
	type StreamWindow,
	setFrameCall,
	type Timer,
} from "@skein/kernel";
import { contextSection } from "@skein/pool/thread";
import type { FunctionTable } from "@skein/registry";
import { CallEncoder, ownSections, sectionsOf, withSections } from "./call/call-encoder.js";
import type { HandleOwner, OutgoingCall } from "./call/outgoing-call.js";
import { preferCopies } from "./call/prefer-copies.js";
import { ProgramTells } from "./call/program-tells.js";
import type { Caller } from "./caller.js";
import type { Engine } from "./engine/create-engine.js";
import type { Environment } from "./engine/environment.js";
import { nameNoItem } from "./map/map-errors.js";
import { MapList } from "./map/progress-list.js";
import type { Spawner } from "./spawner.js";
import { givenTrace, traceCall } from "./trace/open-tracing.js";

/** A call that was made before the engine was running. */
interface EarlyCall {
	readonly frame: Frame;
	readonly since: number;
	readonly timer: Timer | undefined;
}

export class RuntimeCaller implements Caller {
	readonly clock: Clock;
	readonly functions: FunctionTable;
	readonly origin: number;
	readonly maps: MapList;
	/** The default values, until the configuration was read. */
	streams: StreamWindow = defaultStreamWindow;
	placer: HandleOwner["placer"] = undefined;
	begin: HandleOwner["begin"] = undefined;
	readonly threadWatchers = new Set<() => void>();
	readonly tells: ProgramTells = new ProgramTells();
	isClosed = false;
	readonly #encoder: CallEncoder;
	#engine: Engine | undefined;
	#failure: Error | undefined;
	readonly #early = new Map<OutgoingCall, EarlyCall>();
	readonly #alive = new KeepAlive();
	#sequence = 0;

	constructor({ clock, random, functions }: Pick<Environment, "clock" | "random" | "functions">) {
		this.clock = clock;
		this.functions = functions;
		this.origin = drawOrigin(random);
		this.maps = new MapList(clock);
		this.#encoder = new CallEncoder(this.origin);
	}

	get node(): string | undefined {
		return this.#engine?.node.description.name;
	}

	/** The number of calls so far. */
	get made(): number {
		return this.#sequence;
	}

	threads(): number | undefined {
		if (this.#engine !== undefined) return countThreads(this.#engine.membership.view);
		return this.#failure === undefined ? undefined : 0;
	}

	onThreadsChanged(): void {
		for (const watcher of this.threadWatchers) watcher();
	}

	start(call: OutgoingCall, args: readonly unknown[]): void {
		this.#sequence += 1;
		call.sequence = this.#sequence;
		if (callTracing.tracer !== undefined || givenTrace !== undefined) traceCall(call);
		if (this.#engine !== undefined) this.#send(this.#engine, call, args);
		else if (this.#failure !== undefined) call.settleFailure({ kind: "unplaced", error: this.#failure });
		else this.#keep(call, args);
	}

	/** Calls that were made before the configuration was read get a new plan. */
	open(engine: Engine, spawner: Spawner): void {
		this.#engine = engine;
		this.onThreadsChanged();
		this.#alive.close();
		for (const [call, { frame, since }] of this.#takeEarly()) {
			try {
				if (call.extras.context !== undefined) call.ownExtras().context = contextSection(call.extras.context);
			} catch (error) {
				call.settleFailure({ kind: "unplaced", error: error as Error });
				continue;
			}
			call.planAgain(spawner.planFor(call.entry, call.plan.overrides));
			call.timeout = call.plan.timeout;
			call.made = { at: since };
			engine.dispatcher.pending.add(call, since);
			const planned = withSections(frame, sectionsOf(call, engine.node.description.name));
			setFrameCall(planned.view, planned.start, call.call);
			engine.dispatcher.dispatch(call, planned);
		}
	}

	fail(error: Error): void {
		this.#failure = error;
		nameNoItem(error);
		this.onThreadsChanged();
		this.#alive.close();
		for (const [call] of this.#takeEarly()) call.settleFailure({ kind: "unplaced", error });
	}

	close(): void {
		this.isClosed = true;
		this.tells.close();
		this.onThreadsChanged();
	}

	recycle(attachments: readonly Attachment[]): void {
		this.#encoder.recycle(attachments);
	}

	send(call: OutgoingCall, frame: Frame): void {
		this.#engine?.dispatcher.sendStreamFrame(call, frame);
	}

	abort(call: OutgoingCall): void {
		call.abortAsked = true;
		this.#cancelEarly(call, false);
		this.#engine?.dispatcher.stop(call, AbortMode.abort);
	}

	kill(call: OutgoingCall): void {
		call.abortAsked = true;
		this.#cancelEarly(call, false);
		this.#engine?.dispatcher.stop(call, AbortMode.kill);
	}

	detach(call: OutgoingCall): void {
		call.ownExtras().detached = true;
		this.#engine?.dispatcher.detach(call);
	}

	keep(call: OutgoingCall): void {
		call.ownExtras().isKept = true;
		this.#engine?.dispatcher.keep(call);
	}

	frameOf(call: OutgoingCall): Frame | undefined {
		return this.#early.get(call)?.frame ?? this.#engine?.dispatcher.frameOf(call);
	}

	explain(call: OutgoingCall): Explanation {
		return this.#engine?.dispatcher.explain(call) ?? { summary: "the runtime is starting", scores: {}, rejections: {} };
	}

	#send(engine: Engine, call: OutgoingCall, args: readonly unknown[]): void {
		const { dispatcher, node } = engine;
		dispatcher.pending.add(call);
		let frame: Frame;
		const before = kindsWritten;
		try {
			const isPlain = call.to === undefined && call.extras.span === undefined && call.extras.context === undefined;
			frame = this.#encoder.encode(call, args, isPlain ? undefined : ownSections(call, node.description.name));
			if (frame.attachments !== undefined) detachMarked(frame.attachments);
		} catch (error) {
			dispatcher.pending.remove(call);
			// Another call may reuse the id while this one waits for its arguments.
			call.call = -1;
			call.extras.span?.ended("threw", (error as Error).message);
			throw error;
		}
		if (kindsWritten !== before) {
			call.planAgain(preferCopies(call.plan, args));
			call.hold(args, frame, before);
		}
		dispatcher.dispatch(call, frame);
	}

	#keep(call: OutgoingCall, args: readonly unknown[]): void {
		const frame = keepFrame(this.#encoder.encode(call, args));
		if (frame.attachments !== undefined) detachMarked(frame.attachments);
		this.#alive.hold();
		const { timeout } = call;
		// One more millisecond, because timers may fire slightly early.
		const timer = timeout === 0 ? undefined : this.clock.schedule(timeout + 1, () => this.#cancelEarly(call, true));
		this.#early.set(call, { frame, since: this.clock.now(), timer });
	}

	#cancelEarly(call: OutgoingCall, deadline: boolean): void {
		const early = this.#early.get(call);
		if (early === undefined) return;
		early.timer?.cancel();
		this.#early.delete(call);
		if (this.#early.size === 0) this.#alive.release();
		call.settleFailure({ kind: "cancelled", deadline });
	}

	#takeEarly(): readonly [OutgoingCall, EarlyCall][] {
		const calls = [...this.#early];
		this.#early.clear();
		for (const [, { timer }] of calls) timer?.cancel();
		return calls;
	}
}
