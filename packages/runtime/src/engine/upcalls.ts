/**
 * Handles the calls that tasks on this node's threads make. This node places them and sends the replies to the thread.
 */
import {
	AbortMode,
	bareFrame,
	ChunkEvent,
	chunkFrame,
	copyBytes,
	encodeSection,
	encodeStreams,
	type Frame,
	FrameKind,
	findAddress,
	findSection,
	findStreams,
	formatTaskId,
	frameCall,
	frameKind,
	frameOrigin,
	frameRemaining,
	frameSections,
	frameSequence,
	frameTarget,
	NO_BYTES,
	NO_CALL,
	type PoolCall,
	readChunk,
	SectionTag,
	SkeinError,
	setFrameCall,
	setFrameOrigin,
	setFrameTarget,
	type UpcallOrigin,
} from "@skein/kernel";
import type { AdmittedCall, Node } from "@skein/node";
import { failureFrame } from "@skein/pool";
import { decodeJsonFrame } from "@skein/pool/thread";
import { type FunctionTable, learnFunction, type RegisteredFunction } from "@skein/registry";
import { Address } from "../call/address.js";
import { sectionsOf, withSections } from "../call/call-encoder.js";
import type { CallLog } from "../call/call-log.js";
import { type CallPlan, withStreams } from "../call/call-plan.js";
import type { Dispatcher } from "../call/dispatcher.js";
import type { Gang } from "../call/gang.js";
import type { OutgoingCall } from "../call/outgoing-call.js";
import { planWith } from "../call/prefer-copies.js";
import { ChildCalls, RelayCall, type RelayOptions } from "../call/relay-call.js";
import { withChunk } from "../map/chunk-call.js";
import type { MapList } from "../map/progress-list.js";
import type { MapReport } from "../map/progress-reports.js";
import { failedEnd } from "../stream/streamed-call.js";
import type { DirectReport } from "../thread/direct-activity.js";
import { traceCall } from "../trace/open-tracing.js";
import { findTrace } from "../trace/trace-runs.js";
import { DirectReports } from "./direct-reports.js";
import { RelayedCalls, RelayedGangs } from "./relayed-calls.js";
import { type PlanFor, RelayedPlans } from "./relayed-plans.js";
import { findHolder, type StarvedCalls } from "./starved-calls.js";

/** Whether the call has more than its arguments. */
const placed = ({ view, start }: Frame): boolean => frameSections(view, start) !== 0;

export interface UpcallOptions {
	readonly starved: StarvedCalls;
	readonly dispatcher: Dispatcher;
	readonly log: CallLog;
	readonly functions: FunctionTable;
	readonly maps: MapList | undefined;
	readonly node: Pick<Node, "description">;
	/** The number of threads in the cluster. */
	readonly threads: () => number;
	readonly planFor: PlanFor;
	/** @internal Undefined in a simulated node, whose timers would have to simulate each poll. */
	readonly areThreadsIdle: (() => boolean) | undefined;
}

export class Upcalls {
	readonly direct: DirectReports;
	readonly #options: UpcallOptions;
	readonly #calls = new RelayedCalls();
	readonly #gangs = new RelayedGangs();
	readonly #plans: RelayedPlans;

	constructor(options: UpcallOptions) {
		this.#options = options;
		this.direct = new DirectReports(options.areThreadsIdle);
		this.#plans = new RelayedPlans(options.planFor);
	}

	onFrame(origin: UpcallOrigin, frame: Frame): void {
		const originCall = frameCall(frame.view, frame.start);
		const kind = frameKind(frame.view, frame.start);
		if (kind >= FrameKind.itemsDown) {
			if (kind === FrameKind.mapProgress) this.#options.maps?.onReport(origin, decodeJsonFrame(frame) as MapReport);
			else if (kind === FrameKind.directCalls) this.#onDirect(origin, decodeJsonFrame(frame) as DirectReport);
			else this.#stream(origin, frame);
			return;
		}
		if (kind === FrameKind.abort) {
			this.#stop(origin, originCall, frameTarget(frame.view, frame.start));
			return;
		}
		try {
			this.#start(origin, originCall, frame);
		} catch (error) {
			origin.send(failureFrame(FrameKind.threw, error as SkeinError, originCall));
		}
	}

	/** Called when a thread has ended. Nobody waits any longer for the calls of its tasks, except for detached ones. Its tells are still delivered. */
	onClosed(origin: UpcallOrigin): void {
		this.#options.maps?.onThreadEnd(origin);
		this.direct.forget(origin);
		for (const call of this.#calls.of(origin))
			if (!call.extras.detached && call.plan.overrides?.oneWay !== true)
				this.#options.dispatcher.stop(call, AbortMode.abort);
	}

	/** Whether the end of the thread would abort a call that a program would wait for before it exits. */
	awaitsCalls(origin: UpcallOrigin): boolean {
		if (this.direct.isBusy(origin)) return true;
		return this.#calls.of(origin).some(({ extras, plan }) => !extras.detached && !plan.background);
	}

	#onDirect(origin: UpcallOrigin, report: DirectReport): void {
		const { log, node } = this.#options;
		this.direct.onReport(origin, report);
		for (const counted of report.ended) {
			const first = { id: formatTaskId(origin.origin, counted.sequence), node: node.description.name };
			log.addCounted(this.#entry(origin, counted.target), counted, first);
		}
	}

	#stop(origin: UpcallOrigin, originCall: number, mode: number): void {
		const { dispatcher } = this.#options;
		const call = this.#calls.find(origin, originCall);
		if (call === undefined) return;
		if (mode === AbortMode.abort || mode === AbortMode.kill) dispatcher.stop(call, mode);
		else if (mode === AbortMode.keep) dispatcher.keep(call);
		else {
			call.siblings?.delete(call);
			dispatcher.detach(call);
		}
	}

	#start(origin: UpcallOrigin, originCall: number, frame: Frame): void {
		const { dispatcher } = this.#options;
		const { bytes, view, start } = frame;
		const maker = frameOrigin(view, start);
		const parent = origin.findCall(maker);
		if (parent?.aborted === true) {
			origin.send(bareFrame(FrameKind.cancelled, originCall));
			return;
		}
		setFrameOrigin(view, start, origin.origin);
		const hasSections = placed(frame);
		const placement = hasSections ? findSection(bytes, view, start, SectionTag.placement) : undefined;
		const entry = this.#entry(origin, frameTarget(view, start));
		let gang: Gang<OutgoingCall> | undefined;
		try {
			let plan = this.#plans.find(entry, placement);
			if (plan === undefined) {
				const { member, copies, ...requested } = JSON.parse(Buffer.from(placement!).toString()) as RelayOptions;
				gang = member && this.#gangs.of(origin, member);
				plan = this.#plans.get(entry, requested);
				if (copies !== undefined) plan = planWith(plan, copies);
			}
			const call = this.#create(origin, frame, entry, plan);
			if (gang !== undefined) call.ownExtras().gang = gang;
			const within = findTrace(frame);
			// The memory of the frame will be reused, so the bytes are copied.
			if (within !== undefined) traceCall(call, copyBytes(within));
			const context = hasSections ? findSection(bytes, view, start, SectionTag.context) : undefined;
			if (context !== undefined) call.ownExtras().context = encodeSection(SectionTag.context, context);
			if (hasSections && findSection(bytes, view, start, SectionTag.runFacts)) call.ownExtras().isForRun = true;
			const to = hasSections ? findAddress(frame) : undefined;
			if (to !== undefined) call.to = new Address(to);
			// The thread knows how much time its task has left, and uses the same options as this node.
			call.timeout = frameRemaining(view, start);
			call.sequence = frameSequence(view, start);
			// The node may not know the parent, or that may have returned while the call waited in its thread.
			if (parent === undefined) call.isOfTask = maker !== NO_CALL;
			else {
				this.#adopt(parent, call);
				call.isOfTask = !(parent as AdmittedCall).isServed;
				if (to === undefined && call.entry.service === undefined) parent.hasSpawned = true;
				call.maker = findHolder(parent as AdmittedCall, dispatcher, this.#options.functions);
				if (call.maker !== undefined) this.#options.starved.watch(call);
			}
			this.#calls.add(call);
			dispatcher.pending.add(call);
			const planned = withSections(frame, sectionsOf(call, this.#options.node.description.name));
			setFrameCall(planned.view, planned.start, call.call);
			setFrameTarget(planned.view, planned.start, call.entry.index);
			dispatcher.dispatch(call, planned);
		} catch (error) {
			if (gang !== undefined) dispatcher.gangs.end(gang);
			throw error;
		}
	}

	#create(origin: UpcallOrigin, frame: Frame, entry: RegisteredFunction, compiled: CallPlan): RelayCall {
		const { bytes, view, start } = frame;
		const relay = { origin, originCall: frameCall(view, start), onOver: this.#onOver };
		const plan = this.#withChunk(compiled, origin, frame);
		const streams = placed(frame) ? findStreams(bytes, view, start) : undefined;
		return new RelayCall(entry, streams === undefined ? plan : withStreams(plan, encodeStreams(streams)), relay);
	}

	/** A call of a map keeps its section. The map may also ask how many threads it has to keep busy. */
	#withChunk(plan: CallPlan, origin: UpcallOrigin, frame: Frame): CallPlan {
		const { bytes, view, start } = frame;
		const content = placed(frame) ? findSection(bytes, view, start, SectionTag.chunk) : undefined;
		if (content === undefined) return plan;
		const chunk = readChunk(content);
		if (chunk.asksThreads) {
			const message = { event: ChunkEvent.threads, number: this.#options.threads(), bytes: NO_BYTES };
			origin.send(chunkFrame(FrameKind.items, frameCall(view, start), message));
		}
		return withChunk(plan, chunk);
	}

	readonly #onOver = (call: RelayCall): void => this.#calls.delete(call);

	#adopt(parent: Pick<PoolCall, "children">, call: RelayCall): void {
		const { dispatcher } = this.#options;
		parent.children ??= new ChildCalls((child) => dispatcher.stop(child, AbortMode.abort));
		call.siblings = parent.children as ChildCalls;
		call.siblings.add(call);
	}

	#stream(origin: UpcallOrigin, frame: Frame): void {
		const { dispatcher } = this.#options;
		const call = this.#calls.find(origin, frameCall(frame.view, frame.start));
		if (call === undefined) return;
		setFrameCall(frame.view, frame.start, call.call);
		try {
			dispatcher.sendStreamFrame(call, frame);
		} catch (error) {
			dispatcher.sendStreamFrame(call, failedEnd(call.call, frameTarget(frame.view, frame.start), error));
		}
	}

	/** Finds a function by name if only threads have loaded it so far. */
	#entry(origin: UpcallOrigin, index: number): RegisteredFunction {
		const source = origin.function(index);
		if (source === undefined)
			throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", `a thread requested function ${index}, which it had not declared`);
		return learnFunction(source, this.#options.functions);
	}
}
