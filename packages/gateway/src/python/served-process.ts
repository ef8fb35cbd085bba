/**
 * A process in another language that runs functions for the cluster. A node of its own stands for it, with the labels,
 * GPUs and other resources that the process tells of.
 *
 * P1  the process gets no more calls at once than it said.
 * P2  when the process is gone its node is, too: what it ran is lost, and calls are made again where that is allowed.
 * P3  calls do not carry the arrays of shared values and kept results. The process maps their memory, or asks for it in parts and
 *     keeps it until it is told that the value is gone. It can ask only for the memory of a call that it runs.
 */
import { SkeinError } from "@skein/kernel";
import { learnOptionsOf, realmFunctions } from "@skein/registry";
import { currentService, currentTask, distributed, type NodeService, type RunningTask } from "@skein/runtime/seam";
import type { ServeFunctionsRequest, ServeFunctionsResponse } from "../generated/skein/gateway/v1/gateway.js";
import { type FindMemory, readExact, type ValueMemory, writeExact } from "./exact-json.js";
import { serviceOf } from "./python-function.js";

const NOTHING: ServeFunctionsResponse = {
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

/** In bytes. Other calls of the process wait while one part is sent. */
const PART = 2 * 2 ** 20;

export class ServedProcess {
	/** Undefined for a process that needs all arrays in the message. */
	findMemory: FindMemory | undefined;
	/** The ids of the memories that the process may have. */
	readonly #told = new Set<string>();
	readonly #send: (message: ServeFunctionsResponse) => void;
	readonly #calls = new Map<number, ServedCall>();
	#last = 0;

	constructor(send: (message: ServeFunctionsResponse) => void) {
		this.#send = send;
	}

	/** A service for each of the functions, for the node that stands for the process. */
	services(ids: readonly string[]): NodeService[] {
		return ids.map((id) => new ServedFunction(id, this));
	}

	/** Called when the node takes calls. @param longest the most bytes that an answer may have */
	welcome(node: string, longest: number): void {
		this.#send({ ...NOTHING, node, longest });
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
		if (this.#told.delete(id)) this.#send({ ...NOTHING, gone: id });
	}

	/** To be called as a task. */
	async run(id: string, args: readonly unknown[]): Promise<unknown> {
		const { signal, gpus, deadline, attempt, trace = new Uint8Array() } = currentTask() as RunningTask;
		this.#last = (this.#last % 0xffff_ffff) + 1;
		const number = this.#last;
		const tell = (message: Partial<ServeFunctionsResponse>): void =>
			this.#send({ ...NOTHING, call: number, ...message });
		const { value, memories, used } = writeExact(args, this.findMemory);
		for (const memory of used.keys()) this.#told.add(memory);
		const call = new ServedCall(tell, used);
		const begin = { function: id, arguments: value, memories, gpus: [...gpus], attempt };
		const timeout = deadline === undefined ? 0 : Math.max(1, Math.ceil(deadline));
		this.#calls.set(number, call);
		tell({ ...begin, timeout, trace: Buffer.from(trace).toString() });
		signal.addEventListener("abort", () => tell({ isAborted: true }));
		return call.result();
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
		if (known?.isElsewhere === false && known.service === this.name) return;
		const run = (...args: unknown[]): Promise<unknown> => currentService<ServedFunction>().process.run(id, args);
		// Tasks of the gateway's own threads may call it, with the options that `pythonFunction` has there.
		distributed({ ...known?.options, id, module: import.meta.url, service: this.name }, run);
		if (known === undefined) learnOptionsOf(run);
	}

	start(): void {}
	async drain(): Promise<void> {}
	async close(): Promise<void> {}
}

type Answer = Pick<ServeFunctionsRequest, "value" | "error" | "isItem">;

/** How many values of a stream a process may send before any is read. The client of each language has the same number. */
const AHEAD = 64;

/** One call that a process runs: the answers of the process become the result of the call, or the values of its stream. */
class ServedCall {
	/** Tells the process something about the call. */
	readonly #tell: (message: Partial<ServeFunctionsResponse>) => void;
	readonly #memories: ReadonlyMap<string, ValueMemory>;
	readonly #answers: Answer[] = [];
	#onAnswer: (() => void) | undefined;

	constructor(tell: (message: Partial<ServeFunctionsResponse>) => void, memories: ReadonlyMap<string, ValueMemory>) {
		this.#tell = tell;
		this.#memories = memories;
	}

	/** @throws SKEIN_GATEWAY_BODY */
	sendPart({ memory, part }: ServeFunctionsRequest): void {
		const bytes = this.#memories.get(memory)?.bytes.subarray(part * PART, (part + 1) * PART);
		if (bytes === undefined || bytes.length === 0)
			throw new SkeinError("SKEIN_GATEWAY_BODY", "the process requested memory that does not belong to its call");
		this.#tell({ part: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length) });
	}

	receive(answer: Answer): void {
		this.#answers.push(answer);
		this.#onAnswer?.();
	}

	/** The result, or an async iterable if the function gives a stream. Rejects with the function's error. */
	async result(): Promise<unknown> {
		const first = await this.#next();
		return first.isItem ? this.#stream() : read(first);
	}

	async *#stream(): AsyncGenerator<unknown, unknown> {
		let answer = await this.#next();
		let taken = 0;
		try {
			for (; answer.isItem; answer = await this.#next()) {
				yield read(answer);
				taken += 1;
				if (taken % (AHEAD / 2) === 0) this.#tell({ wanted: AHEAD / 2 });
			}
			return read(answer);
		} finally {
			if (answer.isItem) this.#tell({ isAborted: true });
		}
	}

	async #next(): Promise<Answer> {
		while (this.#answers.length === 0) {
			await new Promise<void>((arrived) => {
				this.#onAnswer = arrived;
			});
		}
		return this.#answers.shift()!;
	}
}

/** @throws the error that the function has raised */
function read({ value, error }: Answer): unknown {
	if (error !== "") throw errorOf(JSON.parse(error));
	return value === undefined ? null : readExact(value);
}

/** Errors that both languages have under one name. */
const COMMON = { TypeError, SyntaxError } as const;

function errorOf({ name, message, ...rest }: Readonly<Record<string, unknown>>): Error {
	const Class = Object.hasOwn(COMMON, String(name)) ? COMMON[name as keyof typeof COMMON] : Error;
	return Object.assign(new Class(String(message)), { name: String(name) }, rest);
}
