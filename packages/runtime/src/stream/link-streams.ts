/**
 * The values of streams on links. If a link is above its high-water mark, the values wait here, so that calls and
 * replies go first.
 *
 * Y1  the frames of one call are sent in their order, and its reply comes after its values.
 * Y2  what waits is limited by what the readers of the streams have asked for, and in any case by MAX_WAITING_BYTES. A stream
 *     that would exceed it ends with an error.
 */
import { type Frame, FrameKind, frameCall, frameKind, keepFrame, type Link, SkeinError } from "@skein/kernel";
import { createTooLongError } from "@skein/transport";
import { refuseShared, sendFrame } from "../call/send-frame.js";

/** The maximum overhead of an attachment on a link: padding, and its entry in the table. */
const ATTACHMENT_OVERHEAD_BYTES = 12;
const TABLE_OVERHEAD_BYTES = 16;
/** The maximum number of bytes of values that wait for a link. */
const MAX_WAITING_BYTES = 256 * 1024 * 1024;

interface Waiting {
	readonly frames: Frame[];
	/** For each call of the link's peer with waiting values, how many frames wait. */
	readonly calls: Map<number, number>;
	bytes: number;
}

export class LinkStreams {
	/** The links that are above their high-water mark. */
	readonly #full = new Map<Link, Waiting>();
	readonly #maxBytes: number;

	constructor(maxBytes = MAX_WAITING_BYTES) {
		this.#maxBytes = maxBytes;
	}

	/** @throws SKEIN_LINK_FRAME, SKEIN_CODEC_UNSENDABLE, SKEIN_NODE_OVERLOADED; then nothing is sent */
	send(link: Link, frame: Frame): void {
		check(link, frame);
		const waiting = this.#full.get(link);
		if (waiting === undefined || isCredit(frame)) this.#sendNow(link, frame);
		else {
			if (isItems(frame) && waiting.bytes + lengthOf(frame) > this.#maxBytes)
				throw createFullError(link, waiting.bytes);
			wait(waiting, frame);
		}
	}

	/**
	 * Returns true if the reply must wait for values of its call. It is sent after them.
	 * @throws SKEIN_LINK_FRAME, SKEIN_CODEC_UNSENDABLE; then it does not wait
	 */
	holdReply(link: Link, reply: Frame): boolean {
		if (this.#full.size === 0) return false;
		const waiting = this.#full.get(link);
		if (waiting?.calls.has(frameCall(reply.view, reply.start)) !== true) return false;
		check(link, reply);
		wait(waiting, reply);
		return true;
	}

	/** Called when the link can take more bytes again. */
	allSent(link: Link): void {
		const waiting = this.#full.get(link);
		if (waiting === undefined) return;
		this.#full.delete(link);
		let sent = 0;
		for (const frame of waiting.frames) {
			this.#sendNow(link, frame);
			sent += 1;
			forget(waiting, frame);
			if (this.#full.has(link)) break;
		}
		if (sent < waiting.frames.length) this.#full.set(link, { ...waiting, frames: waiting.frames.slice(sent) });
	}

	/** Called when the link has ended. */
	close(link: Link): void {
		this.#full.delete(link);
	}

	#sendNow(link: Link, frame: Frame): void {
		if (!sendFrame(link, frame) && !this.#full.has(link))
			this.#full.set(link, { frames: [], calls: new Map(), bytes: 0 });
	}
}

function wait(waiting: Waiting, frame: Frame): void {
	const { frames, calls } = waiting;
	frames.push(keepFrame(frame));
	waiting.bytes += lengthOf(frame);
	if (frameKind(frame.view, frame.start) >= FrameKind.itemsDown) return;
	const call = frameCall(frame.view, frame.start);
	calls.set(call, (calls.get(call) ?? 0) + 1);
}

function forget(waiting: Waiting, frame: Frame): void {
	const { calls } = waiting;
	waiting.bytes -= lengthOf(frame);
	if (frameKind(frame.view, frame.start) >= FrameKind.itemsDown) return;
	const call = frameCall(frame.view, frame.start);
	const left = calls.get(call)! - 1;
	if (left === 0) calls.delete(call);
	else calls.set(call, left);
}

function isCredit({ view, start }: Frame): boolean {
	const kind = frameKind(view, start);
	return kind === FrameKind.credit || kind === FrameKind.creditDown;
}

function isItems({ view, start }: Frame): boolean {
	const kind = frameKind(view, start);
	return kind === FrameKind.items || kind === FrameKind.itemsDown;
}

/** The length together with the attachments. */
const lengthOf = ({ start, end, attachments }: Frame): number =>
	end -
	start +
	(attachments?.reduce((sum, { byteLength }) => sum + byteLength + ATTACHMENT_OVERHEAD_BYTES, TABLE_OVERHEAD_BYTES) ??
		0);

function createFullError(link: Link, bytes: number): SkeinError {
	const message = `${bytes} bytes of streams are buffered for node ${link.peer.node.name}, which requested them but is not reading them`;
	return new SkeinError("SKEIN_NODE_OVERLOADED", message);
}

/** This is checked before the frame waits, because later the error could not be reported. */
function check(link: Link, frame: Frame): void {
	refuseShared(frame);
	const { maxFrame } = link.peer;
	const length = lengthOf(frame);
	if (length > maxFrame) throw createTooLongError(length, maxFrame);
}
