/** One thread that exists only in a test. It starts calls in order, and the test decides when it starts, ends or dies. */
import { ByteWriter, decodeArguments, encodeError, encodeValue } from "@skein/codec";
import { genericCodec } from "@skein/codec/typed";
import {
	bareFrame,
	type Clock,
	copyBytes,
	type Frame,
	FrameKind,
	findStreams,
	frameAttempt,
	frameIn,
	HEADER_BYTES,
	keepFrame,
	type Pool,
	type PoolCall,
	type PoolStats,
	payloadStart,
	readDevices,
	SkeinError,
	SlotTable,
	type StreamSection,
	type StreamWindow,
	setFrameCall,
	writeHeader,
} from "@skein/kernel";
import { failureFrame } from "@skein/pool";
import { TaskStreams } from "@skein/pool/thread";
import type { TaskCalls } from "../src/engine/environment.js";

export interface SimulatedTask {
	/** The first argument of the call. */
	readonly number: number;
	readonly attempt: number;
	/** The devices that the call holds. */
	readonly gpus: readonly number[];
	/** Returns the call's result, or throws its error. */
	run(): unknown;
}

interface Entry {
	readonly call: PoolCall;
	readonly task: SimulatedTask;
	readonly args: unknown[];
	readonly frame: Uint8Array;
	readonly section: StreamSection | undefined;
	streams?: TaskStreams;
	isAborted: boolean;
}

/** Used for each stream among the arguments. */
const UNTYPED = { codec: genericCodec, contract: "" };
const WINDOW: StreamWindow = { items: 3, bytes: 1_000 };

/** The clock does not move, so values are sent at the end of their turn. */
const STILL: Clock = { now: () => 0, schedule: () => ({ cancel: () => undefined }) };
const STATS: PoolStats = { threads: 1, queued: 0, running: 0, completed: 0, threadsLost: 0, messages: 0 };

export class SimulatedPool implements Pool {
	/** The tasks in the order in which they started. */
	readonly started: SimulatedTask[] = [];
	/** Gets the calls that tasks make. */
	owner: TaskCalls | undefined;
	readonly #run: (number: number, ...args: unknown[]) => unknown;
	readonly #calls = new SlotTable<PoolCall>();
	#queued: Entry[] = [];
	#running: Entry[] = [];

	constructor(run: (number: number, ...args: unknown[]) => unknown) {
		this.#run = run;
	}

	/** The tasks that were admitted and have not completed. */
	get admitted(): SimulatedTask[] {
		return [...this.#queued, ...this.#running].map(({ task }) => task);
	}

	get isIdle(): boolean {
		return this.#calls.size === 0;
	}

	submit(call: PoolCall, { bytes, start, end }: Frame): void {
		call.id = this.#calls.add(call);
		call.phase = "queued";
		const frame = copyBytes(bytes, start, end);
		const view = new DataView(frame.buffer);
		const args = decodeArguments(frame, payloadStart(view, 0), frame.length);
		const [number] = args as [number];
		const gpus = readDevices(frameIn(frame));
		const task = { number, attempt: frameAttempt(view, 0), gpus, run: () => this.#run(number) };
		this.#queued.push({ call, task, args, frame, section: findStreams(frame, view, 0), isAborted: false });
	}

	/** Starts the next call. */
	start(): void {
		const entry = this.#queued.shift();
		if (entry === undefined) return;
		entry.call.phase = "started";
		this.started.push(entry.task);
		this.#running.push(entry);
		if (entry.section !== undefined) this.#stream(entry, entry.section);
	}

	/** This call ends by itself. */
	#stream(entry: Entry, section: StreamSection): void {
		const { call, args } = entry;
		const send = (frame: Frame): void => {
			if (this.#running.includes(entry)) call.onStream(keepFrame(frame));
		};
		const enter = <T>(body: () => T): T => body();
		const streams = new TaskStreams({
			call: call.id,
			section,
			window: WINDOW,
			entry: UNTYPED,
			clock: STILL,
			send,
			enter,
		});
		entry.streams = streams;
		call.channel = { send: (frame) => streams.receive(frame) };
		streams.fill(args);
		const run = async (): Promise<unknown> => streams.answer(this.#run(...(args as [number])));
		const end = (give: () => unknown): void => {
			if (!this.#running.includes(entry)) return;
			this.#running = this.#running.filter((other) => other !== entry);
			streams.close();
			this.#answer(call, entry.isAborted ? bareFrame(FrameKind.cancelled, 0) : outcomeOf({ ...entry.task, run: give }));
		};
		run().then(
			(value) => end(() => value),
			(error: unknown) =>
				end(() => {
					throw error;
				}),
		);
	}

	/** Ends one of the started calls. */
	end(at: number): void {
		const those = this.#running.filter(({ section }) => section === undefined);
		const entry = those[at % Math.max(1, those.length)];
		if (entry === undefined) return;
		this.#running = this.#running.filter((other) => other !== entry);
		if (entry.isAborted) this.#answer(entry.call, bareFrame(FrameKind.cancelled, 0));
		else this.#answer(entry.call, outcomeOf(entry.task));
	}

	/** The thread dies together with the calls that it had started. The others wait for the thread that replaces it. */
	die(): void {
		const error = new SkeinError("SKEIN_TASK_LOST", "the thread died");
		for (const { call, streams } of this.#running.splice(0)) {
			this.#answer(call, failureFrame(FrameKind.lost, error));
			streams?.abort();
		}
	}

	/** Lets the started tasks await something, so that they leave the thread free. */
	suspend(): void {
		for (const { call } of this.#running) call.onSuspended?.();
	}

	frameOf(call: PoolCall): Frame | undefined {
		const queued = this.#queued.find((entry) => entry.call === call);
		return queued && frameIn(copyBytes(queued.frame));
	}

	takeBack(call: PoolCall): boolean {
		const queued = this.#queued.find((entry) => entry.call === call);
		if (queued === undefined) return false;
		this.#queued = this.#queued.filter((entry) => entry !== queued);
		this.#answer(call, bareFrame(FrameKind.cancelled, 0));
		return true;
	}

	abort(call: PoolCall): void {
		call.aborted = true;
		const running = this.#running.find((entry) => entry.call === call);
		if (running !== undefined) {
			running.isAborted = true;
			running.streams?.abort();
		}
		this.takeBack(call);
	}

	hurry(): void {}

	kill(call: PoolCall): void {
		if (call.phase === "queued") this.abort(call);
		else this.die();
	}

	calls(): readonly PoolCall[] {
		return this.#calls.values();
	}

	stats(): PoolStats {
		return STATS;
	}

	async close(): Promise<void> {}

	#answer(call: PoolCall, frame: Frame): void {
		this.#calls.delete(call.id);
		call.phase = "done";
		call.channel = undefined;
		setFrameCall(frame.view, frame.start, call.id);
		call.onReply(frame);
	}
}

function outcomeOf(task: SimulatedTask): Frame {
	const writer = new ByteWriter(256);
	writer.ensure(HEADER_BYTES);
	writer.position = HEADER_BYTES;
	let kind: FrameKind = FrameKind.ok;
	try {
		encodeValue(writer, task.run(), "result");
	} catch (error) {
		kind = FrameKind.threw;
		encodeError(writer, error);
	}
	writeHeader(writer.view, 0, { kind, remaining: 1 }, writer.position - HEADER_BYTES);
	return frameIn(copyBytes(writer.bytes, 0, writer.position));
}
