/**
 * A process in another language that runs functions for the cluster. A dedicated node represents it, with the labels,
 * GPUs and other resources that the process declares.
 *
 * P1  the process never gets more concurrent calls than it declared.
 * P2  when the process disconnects, its node shuts down: its running calls are lost, and retried where that is allowed.
 * P3  calls do not carry the arrays of shared values and kept results. The process maps their memory, or fetches it in
 *     parts and caches it until it is notified that the value was freed. It can fetch only the memory of a call that it
 *     runs.
 */
import { SkeinError } from "@skein/kernel";
import { learnOptionsOf, realmFunctions } from "@skein/registry";
import { currentService, distributed, findCurrentTask, type NodeService } from "@skein/runtime/seam";
import type { ServeFunctionsRequest, ServeFunctionsResponse } from "../generated/skein/gateway/v1/gateway.js";
import { type FindMemory, readExact, type ValueMemory, writeExact } from "./exact-json.js";
import { forwarders, serviceOf } from "./python-function.js";

const EMPTY_MESSAGE: ServeFunctionsResponse = {
	node: "",
	call: 0,
	function: "",
	arguments: undefined,
	gpus: [],
	isAborted: false,
	wanted: 0,
	longest: 0,
	timeout: 0,
	attempt: 0,
	trace: "",
	memories: "",
	part: Buffer.alloc(0),
	gone: "",
};

/** The process's other calls wait while one part is sent. */
const PART_BYTES = 2 * 2 ** 20;

export class ServedProcess {
	/** Undefined for a process that needs all arrays in the message. */
	findMemory: FindMemory | undefined;
	/** The ids of the memories that the process may have cached. */
	readonly #announced = new Set<string>();
	readonly #send: (message: ServeFunctionsResponse) => void;
	readonly #calls = new Map<number, ServedCall>();
	#lastCall = 0;

	constructor(send: (message: ServeFunctionsResponse) => void) {
		this.#send = send;
	}

	/** One service per function, for the node that represents the process. */
	services(ids: readonly string[]): NodeService[] {
		return ids.map((id) => new ServedFunction(id, this));
	}

	/** Called when the node accepts calls. @param longest the size limit for a response, in bytes */
	welcome(node: string, longest: number): void {
		this.#send({ ...EMPTY_MESSAGE, node, longest });
	}

	/** @throws SKEIN_GATEWAY_BODY */
	receive(message: ServeFunctionsRequest): void {
		const call = this.#calls.get(message.call);
		if (message.memory !== "") {
			call?.sendPart(message);
			return;
		}
		call?.receive(message);
		if (!message.isItem) this.#calls.delete(message.call);
	}

	forget(id: string): void {
		if (this.#announced.delete(id)) this.#send({ ...EMPTY_MESSAGE, gone: id });
	}

	/** Must run inside a task. */
	async run(id: string, args: readonly unknown[]): Promise<unknown> {
		const { signal, streams, gpus, deadline, attempt, trace = new Uint8Array() } = findCurrentTask()!;
		this.#lastCall = (this.#lastCall % 0xffff_ffff) + 1;
		const number = this.#lastCall;
		const send = (message: Partial<ServeFunctionsResponse>): void =>
			this.#send({ ...EMPTY_MESSAGE, call: number, ...message });
		const { value, memories, used } = writeExact(args, this.findMemory);
		for (const memory of used.keys()) this.#announced.add(memory);
		const call = new ServedCall(send, used, signal);
		const start = { function: id, arguments: value, memories, gpus: [...gpus], attempt };
		const timeout = deadline === undefined ? 0 : Math.max(1, Math.ceil(deadline));
		this.#calls.set(number, call);
		send({ ...start, timeout, trace: Buffer.from(trace).toString() });
		signal.addEventListener("abort", () => send({ isAborted: true }));
		return call.result(streams !== undefined);
	}
}

class ServedFunction implements NodeService {
	readonly name: string;
	readonly functions: readonly string[];
	readonly runsOn = "main";
	readonly asksAtOnce = true;
	readonly module = import.meta.url;
	readonly process: ServedProcess;

	constructor(id: string, process: ServedProcess) {
		this.name = serviceOf(id);
		this.functions = [id];
		this.process = process;
		const known = realmFunctions.findById(id);
		if (known !== undefined && forwarders.has(known.fn)) return;
		const run = (...args: unknown[]): Promise<unknown> => currentService<ServedFunction>().process.run(id, args);
		forwarders.add(run);
		// Only a function of the same module can replace a stub that this thread has loaded.
		const module = (known?.isElsewhere === false && known.service === this.name && known.module) || import.meta.url;
		// Tasks of the gateway's own threads may call it, with the options that `pythonFunction` has there.
		distributed({ ...known?.options, id, module, service: this.name }, run);
		if (known === undefined) learnOptionsOf(run);
	}

	start(): void {}
	async drain(): Promise<void> {}
	async close(): Promise<void> {}
}

type CallMessage = Pick<ServeFunctionsRequest, "value" | "error" | "isItem">;

/**
 * Flow control: how many unread values of a stream a process may send. The client of each language has the same number.
 */
const STREAM_WINDOW = 64;

/** One call that a process runs. The process's messages become the call's result, or the values of its stream. */
class ServedCall {
	readonly #send: (message: Partial<ServeFunctionsResponse>) => void;
	readonly #memories: ReadonlyMap<string, ValueMemory>;
	readonly #signal: AbortSignal;
	readonly #inbox: CallMessage[] = [];
	#onMessage: (() => void) | undefined;

	constructor(
		send: (message: Partial<ServeFunctionsResponse>) => void,
		memories: ReadonlyMap<string, ValueMemory>,
		signal: AbortSignal,
	) {
		this.#send = send;
		this.#memories = memories;
		this.#signal = signal;
	}

	/** @throws SKEIN_GATEWAY_BODY */
	sendPart({ memory, part }: ServeFunctionsRequest): void {
		const bytes = this.#memories.get(memory)?.bytes.subarray(part * PART_BYTES, (part + 1) * PART_BYTES);
		if (bytes === undefined || bytes.length === 0)
			throw new SkeinError("SKEIN_GATEWAY_BODY", "the process requested memory that does not belong to its call");
		this.#send({ part: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length) });
	}

	receive(message: CallMessage): void {
		this.#inbox.push(message);
		this.#onMessage?.();
	}

	/**
	 * Resolves with the result, or with an async iterable for a stream. Rejects with the function's error.
	 * @param takesStream false if the caller has asked for a single value
	 */
	async result(takesStream: boolean): Promise<unknown> {
		const first = await this.#next();
		// Nobody will read this stream, so it would block a thread of the process forever.
		if (first.isItem && !takesStream) this.#send({ isAborted: true });
		return first.isItem ? this.#stream() : read(first, this.#signal);
	}

	async *#stream(): AsyncGenerator<unknown, unknown> {
		let message = await this.#next();
		let taken = 0;
		try {
			for (; message.isItem; message = await this.#next()) {
				yield read(message, this.#signal);
				taken += 1;
				if (taken % (STREAM_WINDOW / 2) === 0) this.#send({ wanted: STREAM_WINDOW / 2 });
			}
			return read(message, this.#signal);
		} finally {
			if (message.isItem) this.#send({ isAborted: true });
		}
	}

	async #next(): Promise<CallMessage> {
		while (this.#inbox.length === 0) {
			await new Promise<void>((arrived) => {
				this.#onMessage = arrived;
			});
		}
		return this.#inbox.shift()!;
	}
}

/** @throws the error that the function has raised, or the reason of the signal if that has stopped the function */
function read({ value, error }: CallMessage, signal: AbortSignal): unknown {
	if (error === "") return value === undefined ? null : readExact(value);
	const raised = errorOf(JSON.parse(error));
	// A call that a shutdown has stopped is lost and may be retried. The runtime recognizes it by the reason.
	throw signal.aborted && raised.name === "CancelledError" ? signal.reason : raised;
}

/** Error classes that have the same name in both languages. */
const SHARED_ERRORS = { TypeError, SyntaxError } as const;

function errorOf({ name, message, ...rest }: Readonly<Record<string, unknown>>): Error {
	const Class = Object.hasOwn(SHARED_ERRORS, String(name)) ? SHARED_ERRORS[name as keyof typeof SHARED_ERRORS] : Error;
	return Object.assign(new Class(String(message)), { name: String(name) }, rest);
}
