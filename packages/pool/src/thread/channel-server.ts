/**
 * The thread's end of a channel. It reads frames, starts calls in order, and decides when the node is woken.
 *
 * T1  calls start in the order in which they arrived. A call whose module is still being imported delays those after
 *     it, and so does one with a value whose module is imported, or with the thread's first kept result. If the first
 *     function then blocks the thread, the node can still give the others to another thread.
 * T2  a finished reply is visible at once. The node is woken before a call starts that would take too long for that
 *     reply (`ReplyHold`).
 * T3  a call that was withdrawn before it started never starts.
 * T4  after TIME_SLICE_MS of synchronous work the event loop gets a turn, for timers, sockets and aborts.
 * T5  after a call whose module could not be imported, no other call starts until the node has defined the function
 *     again. By then the node has withdrawn the calls that another thread should start.
 */
import { kindLoading } from "@skein/codec";
import {
	AbortMode,
	type Clock,
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	frameTarget,
	nextTurn,
	SkeinError,
	skipCallTime,
} from "@skein/kernel";
import { openThreadPort } from "../bun-port.js";
import type { ChannelOpening, MemoryRequest, PreloadRequest } from "../channel-messages.js";
import { type Definition, decodeDefinition, decodeJsonFrame } from "../channel-messages.js";
import { type ChannelMessage, FrameReceiver } from "../frame-receiver.js";
import { FrameSender } from "../frame-sender.js";
import { BusyFlag } from "../ring/busy-flag.js";
import { CallerTable } from "../ring/caller-table.js";
import { claim, IN_RING, openRing, ringFlags, WORD } from "../ring/ring-memory.js";
import { RingReader } from "../ring/ring-reader.js";
import { RingWriter } from "../ring/ring-writer.js";
import { followNode, Spinner } from "../ring/spinner.js";
import {
	type ChannelServer,
	type NestedCalls,
	openDirectPort,
	openSpawnPort,
	type SpawnPort,
} from "./channel-roles.js";
import { reportMemory, reportPreload } from "./control-replies.js";
import { TIME_SLICE_MS } from "./direct-inbox.js";
import { DirectTasks } from "./direct-tasks.js";
import { enteredStores, resetEnteredStores } from "./entered-stores.js";
import { FunctionLoader } from "./function-loader.js";
import { endThread } from "./outlive-errors.js";
import { prepareWorker } from "./prepare-worker.js";
import { ReplyHold } from "./reply-hold.js";
import { withHook } from "./reply-writer.js";
import { currentTaskStore } from "./running-task.js";
import { watchWaits } from "./task-waits.js";
import { Tasks } from "./tasks.js";
import { watchMemory } from "./watch-memory.js";

export function serveChannel(opening: ChannelOpening, nested: NestedCalls, clock: Clock): ChannelServer {
	return new Server(opening, nested, clock);
}

class Server implements ChannelServer {
	readonly busy: BusyFlag;
	readonly direct: ChannelServer["direct"];
	readonly spawns: SpawnPort | undefined;
	readonly beforeReplies: (hook: () => void) => void;
	readonly #nested: NestedCalls;
	readonly #clock: Clock;
	readonly #loader: FunctionLoader;
	readonly #ring: RingReader;
	readonly #frames: FrameReceiver;
	/** Posted calls that were seen and not started, by the offsets of their headers in the ring. */
	readonly #postedCalls = new Map<number, Frame>();
	readonly #sender: FrameSender;
	readonly #spinner: Spinner;
	readonly #hold = new ReplyHold();
	readonly #tasks: Tasks;
	readonly #isOwnThread: boolean;
	/** True while calls wait for a module, or for time to pass in a test. */
	#loading = false;
	/** The function whose import failed, until the node defines it again. -1 if there is none. */
	#failed = -1;
	/** True if no further turn comes until a message arrives. */
	#sleeps = false;
	/** The numbers of the unstarted calls that were seen before and after the last `mark` of the inbox. */
	#marked = 0;
	#unmarked = 0;

	constructor(opening: ChannelOpening, nested: NestedCalls, clock: Clock) {
		this.#nested = nested;
		this.#clock = clock;
		this.#loader = new FunctionLoader(opening);
		this.#ring = new RingReader(openRing(opening.toThread));
		const port = openThreadPort(opening);
		this.#frames = new FrameReceiver(this.#ring.memory, port);
		const toHost = openRing(opening.toHost);
		this.#sender = new FrameSender(new RingWriter(toHost), port, 0);
		this.#spinner = new Spinner(this.#ring, this.#turn, followNode(toHost.words));
		const onLeft = (change: number): void => void Atomics.add(this.#ring.memory.words, WORD.left, change);
		const sender = withHook(opening.maxMemory ? watchMemory(this.#sender, opening.maxMemory, clock) : this.#sender);
		this.beforeReplies = sender.setHook;
		const options = { ...opening, callers: opening.callers && new CallerTable(opening.callers), clock, onLeft };
		this.#tasks = new Tasks({ ...options, sender, hold: this.#hold });
		const watched = opening.isOwnThread ? undefined : this.#ring.memory.words;
		const direct = opening.direct && new DirectTasks(options, opening.direct, watched);
		this.busy = new BusyFlag(this.#ring.memory);
		this.direct = direct && openDirectPort(direct, this.busy, this.#sender);
		this.#tasks.kept.poll = () => this.#pollBetweenTurns();
		this.spawns = openSpawnPort(opening, this.#sender, this.#tasks.kept.poll);
		this.#isOwnThread = opening.isOwnThread === true;
		watchWaits(() => currentTaskStore.getStore());
		if (watched) prepareWorker({ ring: this.#ring, sender: this.#sender, tasks: this.#tasks, direct, clock });
		port.on("message", (message: ChannelMessage) => {
			this.#frames.receive(message);
			this.#turn();
		});
		this.#turn();
	}

	send(frame: Frame): void {
		this.#sender.send(frame);
	}

	readonly #turn = (): void => {
		try {
			this.#takeTurn();
		} catch (error) {
			endThread(error);
		}
	};

	/** Reads new frames and works until nothing is left, a module has to be imported, or the time slice is over. */
	#takeTurn(): void {
		const ring = this.#ring;
		ring.wake();
		this.#sleeps = false;
		this.#sender.beginTurn();
		if (this.#sender.blocked) this.#sender.retry();
		const started = this.#clock.now();
		this.#tasks.now = started;
		for (;;) {
			this.#hold.clear();
			const postedAt = this.#poll() ? -1 : ring.seen;
			if (!this.#loading && !this.#work(started + TIME_SLICE_MS)) {
				nextTurn(this.#turn);
				break;
			}
			this.#sender.flush();
			if (ring.free()) this.#sender.nudge();
			// If a message is in flight, its arrival starts the next turn, unless a task has polled and taken it meanwhile.
			if (this.#spinner.start() || ring.sleep() || postedAt === ring.seen) {
				if (ring.head === ring.seen) this.#tasks.rest();
				this.#hold.sleeps();
				this.#sleeps = true;
				break;
			}
		}
		this.#sender.endTurn();
	}

	/**
	 * Handles aborts and replies to nested calls at once, so that they never wait for calls. Returns false if a
	 * frame is still being posted.
	 */
	#poll(): boolean {
		const ring = this.#ring;
		const tail = ring.tail();
		if (ring.seen === tail) return true;
		this.#hold.queued(tail, this.#tasks.now);
		while (ring.seen !== tail) {
			const at = ring.at(ring.seen);
			const frame = at < 0 ? undefined : this.#frames.take(at);
			if (at >= 0 && frame === undefined) return false;
			ring.seen = ring.after(ring.seen);
			if (frame !== undefined) this.#inspect(frame, at);
		}
		return true;
	}

	/** Reading a posted frame takes its message from the port, and that message would have started the next turn. */
	#pollBetweenTurns(): void {
		const { seen } = this.#ring;
		this.#poll();
		if (!this.#sleeps || this.#ring.seen === seen) return;
		this.#sleeps = false;
		nextTurn(this.#turn);
	}

	#inspect(frame: Frame, at: number): void {
		const kind = frameKind(frame.view, frame.start);
		if (kind === FrameKind.call) {
			this.#unmarked += 1;
			if (!this.#frames.isLent(frame)) this.#postedCalls.set(at, frame);
		} else if (kind === FrameKind.abort) this.#stop(frame);
		else if (kind >= FrameKind.itemsDown) this.#tasks.receive(frame);
		else if (kind === FrameKind.define) this.#define(decodeDefinition(frame));
		else if (kind !== FrameKind.control) this.#nested.onReply(frame);
	}

	#define(definition: Definition): void {
		this.#loader.define(definition);
		if (definition.index !== this.#failed) return;
		this.#failed = -1;
		this.#loading = false;
	}

	#stop({ view, start }: Frame): void {
		const call = frameCall(view, start);
		const mode = frameTarget(view, start);
		if (mode === AbortMode.kill) this.#tasks.giveUp(call);
		else if (mode === AbortMode.hurry) {
			this.#tasks.hurry(call);
			this.direct?.tasks.hurry();
		} else if (mode === AbortMode.keep) this.#tasks.kept.add(call);
		else if (!this.#tasks.abort(call) && this.#ring.withdraw(call)) this.#tasks.withdrawn(call);
	}

	/** Returns false if the time slice is over, or direct messages come first. */
	#work(until: number): boolean {
		const ring = this.#ring;
		const { memory } = ring;
		while (ring.head !== ring.seen) {
			const at = ring.at(ring.head);
			if (at >= 0 && frameKind(memory.view, at) === FrameKind.call) {
				if (this.#marked === 0) this.#mark();
				if (this.#tasks.now > until || this.direct?.inbox.ahead) return false;
				const target = frameTarget(memory.view, at);
				const fn = this.#loader.get(target);
				if (fn === undefined) {
					this.#load(target);
					return true;
				}
				this.#marked -= 1;
				const posted = (ringFlags(memory.view, at) & IN_RING.posted) !== 0;
				const mine = claim(memory, at, IN_RING.started);
				const frame = posted ? this.#postedCalls.get(at)! : this.#frames.lend(at);
				if (posted) this.#postedCalls.delete(at);
				if (mine) this.#tasks.start(fn, target, frame);
				if (enteredStores.size > 0) resetEnteredStores();
				if (kindLoading) this.#waitFor(kindLoading);
				if (mine && fn instanceof SkeinError && fn.code === "SKEIN_FUNCTION_LOAD") {
					this.#failed = target;
					this.#loading = true;
				}
			} else if (at >= 0 && frameKind(memory.view, at) === FrameKind.control) this.#onControl(this.#frames.lend(at));
			ring.done(ring.after(ring.head));
			this.#hold.reached(ring.head, this.#tasks.now);
			if (this.#loading) return true;
		}
		return true;
	}

	#mark(): void {
		this.#marked = this.#unmarked;
		this.#unmarked = 0;
		this.direct?.inbox.mark();
	}

	#waitFor(loading: Promise<void>): void {
		this.#loading = true;
		// In the turn after that, the function that needs the value has started.
		void loading.then(() =>
			nextTurn(() => {
				this.#loading = false;
				this.#turn();
			}),
		);
	}

	/** A number means that a test has moved the clock. Later calls then wait until all timers that were due have fired. */
	#onControl(frame: Frame): void {
		const order = decodeJsonFrame(frame) as number | MemoryRequest | PreloadRequest;
		const thread = { loader: this.#loader, sender: this.#sender, tasks: this.#tasks };
		if (typeof order === "number") {
			// The main thread has done so already.
			if (!this.#isOwnThread) this.#waitFor(skipCallTime(order));
		} else if (!("preload" in order)) reportMemory(thread, order).catch(endThread);
		else if (order.preload < 0) reportPreload(thread, order.preload);
		else this.#load(order.preload, () => reportPreload(thread, order.preload));
	}

	#load(target: number, loaded?: () => void): void {
		this.#loading = true;
		const { words } = this.#ring.memory;
		Atomics.store(words, WORD.loads, target + 1);
		void this.#loader.load(target).then(() => {
			Atomics.store(words, WORD.loads, 0);
			loaded?.();
			this.#loading = false;
			this.#turn();
		});
	}
}
