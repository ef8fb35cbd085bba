/** Runs the tells that another thread of this node writes into a ring. `ring-link.ts` is the other end. */
import { failureFrame } from "@skein/codec";
import {
	type Frame,
	FrameKind,
	frameCall,
	frameIn,
	frameKind,
	frameTarget,
	HEADER_BYTES,
	LostCause,
	SkeinError,
	setFrameCall,
	writeHeader,
} from "@skein/kernel";
import {
	type Acknowledgement,
	type ChannelServer,
	type Delivery,
	type DirectRequest,
	type DirectTasks,
	decodeDefinition,
	findCurrentTask,
	PeerReader,
} from "@skein/pool/thread";
import { findFunctionById, type RegisteredFunction, registerFunction } from "@skein/registry";

const ID = "$skein/threads/ring";
/** A writer that goes on computing does not wake the reader, so the ring is also read this often. */
const POLL_MS = 5;
/** A writer closes an idle ring much sooner, unless it is blocked or has ended. */
const MAX_IDLE_POLLS = 100;

/** Registers the function whose task reads a ring for as long as that is open. */
export function offerRings(server: ChannelServer): RegisteredFunction {
	const serve = async (shared: SharedArrayBuffer): Promise<void> => {
		const { inbox, tasks } = server.direct!;
		const task = findCurrentTask()!;
		let idlePolls = 0;
		const reader = new PeerReader(shared, (frame) => {
			idlePolls = 0;
			inbox.push(new ArrivedTell(ring, frame));
		});
		const forward = (reply: Frame): void => server.send(wrap(task.call, reply));
		const ring: ServedRing = { reader, tasks, forward, ids: [], open: 0, onIdle: undefined };
		task.ownSignal.addEventListener("abort", () => reader.close());
		inbox.sources.add(reader);
		// The calls after this one may have been sent after the first tells.
		inbox.mark();
		const poll = (): void => {
			timer = task.clock.schedule(POLL_MS, poll);
			reader.poll();
			idlePolls += 1;
			if (idlePolls === MAX_IDLE_POLLS) reader.close();
		};
		let timer = task.clock.schedule(POLL_MS, poll);
		await reader.follow();
		timer.cancel();
		inbox.sources.delete(reader);
		if (ring.open > 0) await new Promise<void>((resolve) => (ring.onIdle = resolve));
	};
	registerFunction(serve, { id: ID, module: import.meta.url });
	return findFunctionById(ID)!;
}

interface ServedRing {
	readonly reader: PeerReader;
	readonly tasks: DirectTasks;
	/** Sends a reply through the node. So a refusal arrives before the replies to later calls. */
	readonly forward: (reply: Frame) => void;
	/** The ids of functions, by the indexes that the writer has given them. */
	readonly ids: string[];
	/** The number of frames that were seen, and are not completed. */
	open: number;
	onIdle: (() => void) | undefined;
}

class ArrivedTell implements Delivery, DirectRequest {
	behind: Delivery | undefined = undefined;
	task = -1;
	overdueAt = Number.POSITIVE_INFINITY;
	readonly parent = undefined;
	readonly grace = 0;
	readonly #ring: ServedRing;
	/** The id that the writer has given the call. */
	readonly #call: number;
	/** Undefined once it is acknowledged. */
	#frame: Frame | undefined;

	constructor(ring: ServedRing, frame: Frame) {
		this.#ring = ring;
		this.#frame = frame;
		this.#call = frameCall(frame.view, frame.start);
		ring.open += 1;
	}

	deliver(): void {
		const { reader, ids } = this.#ring;
		const frame = this.#frame!;
		const isCall = frameKind(frame.view, frame.start) === FrameKind.call;
		if (!isCall) {
			const { index, id } = decodeDefinition(frame);
			ids[index] = id;
		}
		if (isCall && reader.claim(frame)) this.#start(frame);
		else this.#end();
		this.#acknowledge(FrameKind.started);
	}

	onValue(): boolean {
		if (this.#frame === undefined) return false;
		this.#acknowledge(FrameKind.ok);
		this.#end();
		return true;
	}

	onFrame(reply: Frame): void {
		const kind = frameKind(reply.view, reply.start);
		// Nobody reads the reports of a tell.
		if (kind >= FrameKind.items) return;
		// The writer expects a reply only after it has read this.
		this.#acknowledge(FrameKind.started);
		setFrameCall(reply.view, reply.start, this.#call);
		this.#ring.forward(reply);
		this.#end();
	}

	#start(frame: Frame): void {
		const { tasks, ids } = this.#ring;
		const fn = findFunctionById(ids[frameTarget(frame.view, frame.start)]!);
		if (fn !== undefined && fn.isElsewhere !== true) return void tasks.start(this, fn, frame);
		const error = new SkeinError("SKEIN_TASK_LOST", "the thread of the actor was replaced");
		this.onFrame(failureFrame(FrameKind.lost, error, this.#call, LostCause.neverBegan));
	}

	#acknowledge(as: Acknowledgement): void {
		if (this.#frame !== undefined) this.#ring.reader.acknowledge(this.#frame, as);
		this.#frame = undefined;
	}

	#end(): void {
		this.#ring.open -= 1;
		if (this.#ring.open === 0) this.#ring.onIdle?.();
	}
}

/** Makes the reply to a tell the payload of a stream frame of the call that serves the ring. */
function wrap(call: number, { bytes, start, end }: Frame): Frame {
	const frame = frameIn(new Uint8Array(HEADER_BYTES + end - start));
	writeHeader(frame.view, 0, { kind: FrameKind.items, call }, end - start);
	frame.bytes.set(bytes.subarray(start, end), HEADER_BYTES);
	return frame;
}
