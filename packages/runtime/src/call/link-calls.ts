/**
 * The calls on links. Each is sent, or queued in the flow control window of its link.
 *
 * The dispatcher decides what happens to a call that has failed or was lost.
 */
import type { Member } from "@skein/cluster";
import {
	AbortMode,
	bareFrame,
	type Frame,
	FrameKind,
	frameTyped,
	type Link,
	SkeinError,
	setFrameTarget,
} from "@skein/kernel";
import type { DispatcherOptions } from "./dispatcher-options.js";
import { PeerWindow } from "./link-window.js";
import type { OutgoingCall } from "./outgoing-call.js";
import { noNode, overloaded, unreached } from "./placement-errors.js";
import type { RetainedFrames } from "./retained-frames.js";
import { firstTask, inGenericEncoding, sendFrame, stampRemaining } from "./send-frame.js";

type Window = PeerWindow<OutgoingCall>;

/** A healthy peer may skip a pong, so calls do not wait for it longer than this. */
const PROBE_TIMEOUT_MS = 1_000;

export interface LinkCallsOwner {
	/** Called when the call could not be sent. It does not belong to its link any more. */
	failed(call: OutgoingCall, error: Error): void;
	/** Called if the node has left since it was chosen. Nothing was sent. */
	gone(call: OutgoingCall, frame: Frame): void;
	/** Called when the node was dialled for the call. The call has left the link and must be sent again. */
	again(call: OutgoingCall): void;
}

export class LinkCalls {
	/** The number of calls that wait for their turn. */
	queued = 0;
	readonly #options: DispatcherOptions;
	readonly #retained: RetainedFrames;
	readonly #owner: LinkCallsOwner;
	readonly #windows = new Map<Link, Window>();
	readonly #unlinked: UnlinkedCalls;

	constructor(options: DispatcherOptions, retained: RetainedFrames, owner: LinkCallsOwner) {
		this.#options = options;
		this.#retained = retained;
		this.#owner = owner;
		this.#unlinked = new UnlinkedCalls(options.connect, retained, (call, isLinked) => {
			this.queued -= 1;
			this.leave(call);
			if (isLinked || call.to === undefined) owner.again(call);
			else owner.failed(call, unreached(call.entry.id, call.to.node));
		});
	}

	/** Sends the call to the node with this name. `waiting` calls wait elsewhere, and count against `maxPending`, too. */
	send(call: OutgoingCall, encoded: Frame, name: string, waiting: number): void {
		const peer = this.#options.peer(name);
		const link = peer?.connection.link;
		if (peer === undefined || link === undefined) {
			this.#sendUnlinked(call, encoded, peer, name, waiting);
			return;
		}
		const offer = peer.offer(call.entry.id, call.entry.fullId);
		if (offer === undefined) {
			const message = `node ${name} does not know ${call.entry.id}`;
			this.#owner.failed(call, new SkeinError("SKEIN_FUNCTION_UNKNOWN", message));
			return;
		}
		this.#options.onRemoteCall?.(call.entry, link.peer);
		if (call.plan.runTimeout !== 0 && link.peer.enforcesRunTimeout !== true) warnOfRunTimeout(call, peer);
		const window = this.#windowOf(link, peer);
		let frame = encoded;
		if (frameTyped(encoded.view, encoded.start) && offer.function.contract !== call.entry.contract) {
			const other = this.#translate(call, encoded);
			if (other === undefined) return;
			frame = other;
		}
		const all = waiting + this.queued;
		if (!window.isOpen && all >= this.#options.maxPending && !window.opensAfterProbe) {
			this.#owner.failed(call, overloaded(all));
			return;
		}
		setFrameTarget(frame.view, frame.start, offer.index);
		call.enterLink(link, window, frame, this.#options.log.moment);
		this.#retained.keep(call.call, frame);
		peer.count(call.load);
		if (call.extras.booking !== undefined) peer.book(call.extras.booking);
		if (window.isOpen) this.#sendOn(link, call, frame);
		else {
			window.wait(call);
			this.queued += 1;
		}
	}

	/**
	 * Whether the call can be retried after its link has ended. This is so if the node has not read it. If the call
	 * has an address, only the same node can get it.
	 */
	mayGoAgain(call: OutgoingCall, callsRead: number | undefined): boolean {
		if (call.mayHaveBegun(callsRead)) return false;
		return call.to === undefined || this.#options.peer(call.to.node) === call.window?.peer;
	}

	/** Returns the number of calls that the link has carried so far. Undefined if one of them has not ended. */
	useOf(link: Link): number | undefined {
		const window = this.#windows.get(link);
		if (window === undefined) return 0;
		return window.inFlight + window.waiting > 0 ? undefined : window.sent;
	}

	/** Sends a request about the call to its node. If the call still waits for its turn, no node has it. */
	tell(call: OutgoingCall, mode: AbortMode): void {
		if (call.state !== "remote") return;
		const { bytes, start, end } = bareFrame(FrameKind.abort, call.call, mode);
		call.link!.send(bytes, start, end);
	}

	/** Called when the attempt has ended. */
	leave(call: OutgoingCall): void {
		const { link, window } = call;
		if (window === undefined) return;
		window.peer.count(-call.load);
		if (call.extras.booking !== undefined) window.peer.unbook(call.extras.booking);
		if (call.state !== "remote") this.queued -= 1;
		window.leave(call);
		call.leave();
		if (link !== undefined && window.waiting > 0) this.#pump(link);
	}

	/** Called when the link can take more bytes again. */
	allSent(link: Link): void {
		const window = this.#windows.get(link);
		if (window === undefined) return;
		window.isFull = false;
		this.#pump(link);
	}

	/** Called when the link has ended. Calls that wait for it are not sent there. */
	close(link: Link): void {
		const window = this.#windows.get(link);
		if (window !== undefined) window.isFull = true;
		window?.probe?.cancel();
		this.#windows.delete(link);
	}

	/**
	 * @internal Called when a link to the node has broken. After a crash, its other link breaks a moment later, and a call that was sent
	 * there would lose an attempt. So calls wait in the window of that link until it responds to a ping.
	 */
	probe(node: string): void {
		const peer = this.#options.peer(node);
		const link = peer?.connection.link;
		if (peer === undefined || link?.ping === undefined) return;
		const window = this.#windowOf(link, peer);
		if (window.probe !== undefined) return;
		const open = (): void => {
			window.probe?.cancel();
			window.probe = undefined;
			this.#pump(link);
		};
		window.probe = this.#options.clock.schedule(PROBE_TIMEOUT_MS, open);
		link.ping(open);
	}

	#sendUnlinked(call: OutgoingCall, frame: Frame, peer: Member | undefined, name: string, waiting: number): void {
		const all = waiting + this.queued;
		if (peer === undefined) {
			const names = this.#options.peers().map((one) => one.name);
			if (call.to === undefined) this.#owner.gone(call, frame);
			else this.#owner.failed(call, noNode(call.entry.id, name, names));
		} else if (all >= this.#options.maxPending) this.#owner.failed(call, overloaded(all));
		else {
			this.queued += 1;
			this.#unlinked.wait(call, frame, peer);
		}
	}

	/**
	 * Encodes the call again for a node with another, compatible contract. The retained copy of the frame must be the frame
	 * that is sent.
	 */
	#translate(call: OutgoingCall, frame: Frame): Frame | undefined {
		try {
			const generic = inGenericEncoding(frame, call.entry);
			this.#retained.drop(call.call);
			return generic;
		} catch (error) {
			this.#owner.failed(call, error as Error);
			return undefined;
		}
	}

	#windowOf(link: Link, peer: Member): Window {
		let window = this.#windows.get(link);
		if (window === undefined) {
			const limit = Math.min(this.#options.window, link.peer.window ?? Number.POSITIVE_INFINITY);
			window = new PeerWindow(limit, peer);
			this.#windows.set(link, window);
		}
		return window;
	}

	#pump(link: Link): void {
		const window = this.#windows.get(link);
		if (window === undefined) return;
		for (let call = window.next(); call !== undefined; call = window.next()) {
			this.queued -= 1;
			this.#sendOn(link, call, this.#retained.get(call.call)!);
		}
	}

	#sendOn(link: Link, call: OutgoingCall, frame: Frame): void {
		const window = call.window!;
		window.enter(call);
		if (call.deadline !== 0) stampRemaining(frame, call.deadline, this.#options.clock);
		try {
			window.isFull = !sendFrame(link, frame);
			window.sent = (window.sent + 1) >>> 0;
			if (window.sent === 1) window.first = firstTask(frame);
			call.sentAs = window.sent;
			if (call.extras.detached) this.tell(call, AbortMode.detach);
			if (call.extras.isKept) this.tell(call, AbortMode.keep);
		} catch (error) {
			this.leave(call);
			this.#owner.failed(call, error as Error);
		}
	}
}

const warned = new WeakSet<Member>();

/** The call runs anyway, as it would have before its caller was upgraded. */
function warnOfRunTimeout({ entry }: OutgoingCall, peer: Member): void {
	if (warned.has(peer)) return;
	warned.add(peer);
	const message = `${entry.id}: node ${peer.name} runs a release before 0.4.0, which ignores runTimeout; upgrade it, or set timeout as well`;
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_FUNCTION_OPTIONS" });
}

/**
 * Queues calls for nodes without a link while these nodes are dialled. The calls keep their order, and the resources
 * that are reserved for them.
 */
class UnlinkedCalls {
	readonly #connect: DispatcherOptions["connect"];
	readonly #retained: RetainedFrames;
	readonly #again: (call: OutgoingCall, isLinked: boolean) => void;
	readonly #windows = new Map<Member, PeerWindow<OutgoingCall>>();

	/** @param again called with a call that must be sent now, because its node was dialled */
	constructor(
		connect: DispatcherOptions["connect"],
		retained: RetainedFrames,
		again: (call: OutgoingCall, isLinked: boolean) => void,
	) {
		this.#connect = connect;
		this.#retained = retained;
		this.#again = again;
	}

	wait(call: OutgoingCall, frame: Frame, member: Member): void {
		this.#retained.keep(call.call, frame);
		member.count(call.load);
		if (call.extras.booking !== undefined) member.book(call.extras.booking);
		const summary = `it is waiting for a link to node ${member.name}`;
		call.ownExtras().waiting = () => ({ summary, scores: {}, rejections: {} });
		let window = this.#windows.get(member);
		if (window === undefined) {
			window = new PeerWindow(Number.POSITIVE_INFINITY, member);
			this.#windows.set(member, window);
			void this.#connect(member).then(() => this.#dialled(member));
		}
		call.awaitLink(window);
		window.wait(call);
	}

	#dialled(member: Member): void {
		const window = this.#windows.get(member)!;
		this.#windows.delete(member);
		const isLinked = member.connection.link !== undefined;
		for (let call = window.next(); call !== undefined; call = window.next()) {
			window.enter(call);
			this.#again(call, isLinked);
		}
	}
}
