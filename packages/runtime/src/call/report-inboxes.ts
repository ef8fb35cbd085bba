/** Receives the reports of one task, and its logs if the caller asked for them. */
import { type Frame, frameTarget, isReportOrLog, type StreamWindow } from "@skein/kernel";
import { REPORT_WINDOW, StreamInbox } from "@skein/pool/thread";

export class ReportInboxes {
	readonly #grant: (stream: number, more: StreamWindow) => void;
	readonly #inboxes = new Map<number, StreamInbox>();
	#isOver: boolean;

	constructor(isOver: boolean, grant: (stream: number, more: StreamWindow) => void) {
		this.#isOver = isOver;
		this.#grant = grant;
	}

	inbox(stream: number): StreamInbox {
		const known = this.#inboxes.get(stream);
		if (known !== undefined) return known;
		const inbox = new StreamInbox({
			window: REPORT_WINDOW,
			isOpen: true,
			grant: (more) => this.#grant(stream, more),
			dropped: () => undefined,
		});
		if (this.#isOver) inbox.end(undefined);
		this.#inboxes.set(stream, inbox);
		return inbox;
	}

	/** Returns the latest value of a stream, whether anybody has read it or not. */
	latest(stream: number): unknown {
		return this.#inboxes.get(stream)?.latest;
	}

	receive(frame: Frame): void {
		const stream = frameTarget(frame.view, frame.start);
		if (!isReportOrLog(stream)) return;
		const inbox = this.inbox(stream);
		try {
			inbox.receive(frame);
		} catch (error) {
			inbox.fail(error);
		}
	}

	/** Called when the task has ended. */
	end(): void {
		this.#isOver = true;
		for (const inbox of this.#inboxes.values()) inbox.end(undefined);
	}
}
