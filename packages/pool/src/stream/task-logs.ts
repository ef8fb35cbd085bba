/**
 * Sends what a task writes to standard output and error to the caller who asked for it.
 *
 * O1  the concatenated entries of one output are exactly what was written to it, except for dropped entries. The next entry
 *     says how many were dropped.
 */
import { StringDecoder } from "node:string_decoder";
import { ByteWriter, encodeValue, kindsWritten } from "@skein/codec";
import { type Clock, copyBytes, type Frame, LOG_STREAM, REPORT_BYTES, REPORT_STREAM, SkeinError } from "@skein/kernel";
import { LossySender } from "./lossy-sender.js";
import { sharedInResults } from "./stream-sender.js";

/** The maximum number of characters of one entry. Whatever the characters are, it stays below REPORT_BYTES. */
const MAX_ENTRY_LENGTH = 1_024;

export type Output = "stdout" | "stderr";

/** Something that a task wrote. `process[entry.output].write(entry.text)` prints it again. */
export interface LogEntry {
	/** `console.error`, `warn` and `trace` write to `stderr`, the others to `stdout`. */
	readonly output: Output;
	/**
	 * The text as it was written. A line of `console` ends with a line feed. A text of more than 1,024 characters is
	 * split into several entries.
	 */
	readonly text: string;
	/** Milliseconds after the task began, by the clock of the thread that ran it. */
	readonly at: number;
	/** How many reports the task had made before. This gives the entry's position among those in `progress`. */
	readonly reports: number;
	/** How many entries before this one were lost because nobody took them in time. */
	readonly dropped: number;
}

type Draft = { -readonly [K in keyof LogEntry]: LogEntry[K] };

export interface TaskLogsOptions {
	readonly call: number;
	readonly clock: Clock;
	send(frame: Frame): void;
	/** When the task began. */
	readonly since: number;
	/** The number of reports that the task has made. */
	reported(): number;
	encode(entry: LogEntry): Uint8Array;
}

class TaskLogs {
	readonly #options: TaskLogsOptions;
	readonly #sender: LossySender<Draft>;
	/** For text written as bytes, because its writer may split a character between two writes. */
	readonly #decoders: { [K in Output]?: StringDecoder } = {};

	constructor(options: TaskLogsOptions) {
		this.#options = options;
		const { call, send, encode } = options;
		this.#sender = new LossySender<Draft>({
			call,
			stream: LOG_STREAM,
			send,
			encode,
			lose: (lost, next) => {
				next.dropped += 1 + lost.dropped;
			},
		});
	}

	write(output: Output, chunk: string | Uint8Array): void {
		if (typeof chunk === "string") this.#add(output, chunk);
		else this.#add(output, this.#decoder(output).write(chunk));
	}

	grant(entries: number): void {
		this.#sender.grant(entries);
	}

	end(): void {
		for (const output of ["stdout", "stderr"] as const) this.#add(output, this.#decoders[output]?.end() ?? "");
		this.#sender.end();
	}

	#decoder(output: Output): StringDecoder {
		this.#decoders[output] ??= new StringDecoder();
		return this.#decoders[output];
	}

	#add(output: Output, text: string): void {
		const { clock, since, reported } = this.#options;
		const at = clock.now() - since;
		for (let from = 0; from < text.length;) {
			const to = pieceEnd(text, from);
			this.#sender.add({ output, text: text.slice(from, to), at, reports: reported(), dropped: 0 });
			from = to;
		}
	}
}

/** The end of the next piece. It never splits a character that has two UTF-16 units. */
function pieceEnd(text: string, from: number): number {
	const to = from + MAX_ENTRY_LENGTH;
	return to < text.length && text.codePointAt(to - 1)! > 0xffff ? to - 1 : to;
}

/** Sends the reports and logs of one task to its caller. It never makes the task wait. */
export class TaskReporter {
	readonly #call: number;
	readonly #clock: Clock;
	readonly #send: (frame: Frame) => void;
	#reports: LossySender<Report> | undefined;
	#reported = 0;
	#logs: TaskLogs | undefined;

	constructor(call: number, clock: Clock, send: (frame: Frame) => void) {
		this.#call = call;
		this.#clock = clock;
		this.#send = send;
	}

	/** @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT if the report is larger than 4 KiB */
	report(progress: unknown): void {
		const before = kindsWritten;
		const bytes = encoded(progress, "the report");
		if (bytes.length > REPORT_BYTES) {
			const message = `a progress report of ${bytes.length} bytes exceeds the limit of ${REPORT_BYTES}; return larger values as the result`;
			throw new SkeinError("SKEIN_CODEC_LIMIT", message);
		}
		const route = { call: this.#call, stream: REPORT_STREAM, send: this.#send, encode: bytesToSend };
		this.#reports ??= new LossySender<Report>(route);
		this.#reported += 1;
		this.#reports.add({ bytes, held: kindsWritten === before ? undefined : sharedInResults.hold?.(progress) });
	}

	/** From now on the caller gets what the task writes. */
	openLogs(since: number): void {
		this.#logs = new TaskLogs({
			call: this.#call,
			clock: this.#clock,
			send: this.#send,
			since,
			reported: () => this.#reported,
			encode: (entry) => encoded(entry, "a log entry"),
		});
	}

	/** Returns false if the caller does not want it. */
	write(output: Output, chunk: string | Uint8Array): boolean {
		this.#logs?.write(output, chunk);
		return this.#logs !== undefined;
	}

	/** Called when the caller has taken this many values of a stream. */
	grant(stream: number, values: number): void {
		if (stream === REPORT_STREAM) this.#reports?.grant(values);
		else this.#logs?.grant(values);
	}

	/** Called when the task has ended. Whatever code of it still runs prints in this thread. */
	end(): void {
		this.#reports?.end();
		this.#logs?.end();
		this.#logs = undefined;
	}
}

/** A report is small and never waits, so it has only the addresses of shared values. */
interface Report {
	readonly bytes: Uint8Array;
	readonly held: { sent(): void } | undefined;
}

function bytesToSend({ bytes, held }: Report): Uint8Array {
	held?.sent();
	return bytes;
}

function encoded(value: unknown, what: string): Uint8Array {
	const writer = new ByteWriter(256);
	encodeValue(writer, value, what);
	return copyBytes(writer.bytes, 0, writer.position);
}
