/** The caller's record of a program. It receives what the node reports, and sends the node what the caller wants. */
import { constants } from "node:os";
import { callClock, type Explanation, errorMessage, isSkeinError, SkeinError } from "@skein/kernel";
import type { Placer, StreamHandle } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import { BufferedOutput } from "./process-output.js";
import type {
	ProcessEnd,
	ProcessLimits,
	ProcessRun,
	ProcessStatus,
	ProgramControl,
	ProgramEnd,
	ProgramEvent,
	ProgramRequest,
	ProgramStart,
} from "./process-run.js";
import { steerProgram } from "./process-service.js";

type Settled = { readonly end: ProcessEnd } | { readonly error: unknown };

const OUTPUT_CUT =
	"may lack its end, because its children did not finish in time after its exit; let it wait for them, or kill them";

export class RemoteRun implements ProcessRun {
	readonly stdout: BufferedOutput;
	readonly stderr = new BufferedOutput(() => this.#watch());
	readonly #id: string;
	readonly #call: StreamHandle<ProgramEvent, ProgramEnd>;
	readonly #by: Placer;
	readonly #settled: Promise<Settled>;
	#started: ProgramStart | undefined;
	#isStarted: () => void = () => undefined;
	/** Resolves when the program runs, or when it never will. */
	readonly #starting = new Promise<void>((resolve) => {
		this.#isStarted = resolve;
	});
	#status: ProcessStatus = "pending";
	#requestedSignal: NodeJS.Signals | undefined;
	/** It is true if somebody will get an error. */
	#isWatched = false;

	constructor({ id, program, timeout }: ProgramRequest, call: StreamHandle<ProgramEvent, ProgramEnd>, by: Placer) {
		this.stdout = new BufferedOutput(() => this.#watch(), `the output of "${program}"`);
		this.#id = id;
		this.#call = call;
		this.#by = by;
		this.#settled = this.#follow(program);
		if (timeout !== undefined) void this.#acceptRestAfter(timeout);
	}

	/** Closes each output when its consumer has ended. */
	enableSigpipe(): void {
		for (const name of ["stdout", "stderr"] as const) this[name].onUnwanted = () => void this.#closeOutput(name);
	}

	get status(): ProcessStatus {
		return this.#status;
	}

	get node(): string | undefined {
		// Several nodes may have one name. This process then calls them by different ones, which its tasks do not know.
		return this.#started && (this.#call.node ?? this.#started.node);
	}

	get pid(): number | undefined {
		return this.#started?.pid;
	}

	get limits(): ProcessLimits | undefined {
		return this.#started?.limits;
	}

	// biome-ignore lint/suspicious/noThenProperty: it is awaited
	then<A = ProcessEnd, B = never>(
		onEnd?: ((end: ProcessEnd) => A | PromiseLike<A>) | null,
		onError?: ((error: unknown) => B | PromiseLike<B>) | null,
	): Promise<A | B> {
		this.#watch();
		const end = this.#settled.then((settled) => {
			if ("error" in settled) throw settled.error;
			return settled.end;
		});
		return end.then(onEnd, onError);
	}

	explain(): Explanation {
		return this.#call.explain();
	}

	kill(signal: NodeJS.Signals = "SIGTERM"): void {
		if (!Object.hasOwn(constants.signals, signal))
			throw new SkeinError("SKEIN_PROCESS_OPTIONS", `kill: unknown signal "${signal}"; use a name such as "SIGTERM"`);
		this.#requestedSignal ??= signal;
		this.#acceptRest();
		if (this.#started === undefined && this.#call.status === "pending") this.#call.abort();
		else void this.#steerOrWarn(signal, `send ${signal} to`);
	}

	async detach(): Promise<void> {
		await this.#steer("detach");
	}

	async [Symbol.asyncDispose](): Promise<void> {
		this.#watch();
		this.#requestedSignal ??= "SIGTERM";
		this.#acceptRest();
		this.#call.abort();
		await this.#settled;
	}

	/** Unlike `then`, this does not count as handling an error. */
	onSettled(listener: () => void): void {
		void this.#settled.then(listener);
	}

	#watch(): void {
		this.#isWatched = true;
	}

	#acceptRest(): void {
		this.stdout.acceptRest();
		this.stderr.acceptRest();
	}

	async #acceptRestAfter(timeout: number): Promise<void> {
		await this.#starting;
		const timer = callClock.schedule(timeout, () => this.#acceptRest());
		this.onSettled(() => timer.cancel());
	}

	async #closeOutput(name: "stdout" | "stderr"): Promise<void> {
		await this.#starting;
		if (this.#started?.closesOutputs === true) await this.#steerOrWarn(name, `close the ${name} of`);
	}

	/** For requests that nobody awaits. */
	async #steerOrWarn(control: ProgramControl, action: string): Promise<void> {
		await this.#steer(control).catch((error: unknown) => {
			// The program ends with its caller anyway.
			if (isSkeinError(error, "SKEIN_RUNTIME_CLOSED") || isSkeinError(error, "SKEIN_TASK_CANCELLED")) return;
			process.emitWarning(`cannot ${action} the program ${this.pid}: ${errorMessage(error)}`, "SkeinWarning");
		});
	}

	async #steer(control: ProgramControl): Promise<void> {
		await this.#starting;
		const { node } = this;
		if (node === undefined || this.#call.isFinished()) return;
		try {
			await callAt({ node }, {}, this.#by).spawnFn(steerProgram, this.#id, control);
		} catch (error) {
			// If the node is lost, the run itself reports it.
			if (!isSkeinError(error, "SKEIN_TASK_LOST") && !isSkeinError(error, "SKEIN_UNSCHEDULABLE")) throw error;
		}
	}

	async #follow(program: string): Promise<Settled> {
		let settled: Settled;
		try {
			const { isOutputCut, ...end } = await this.#read();
			if (isOutputCut) process.emitWarning(`the output of "${program}" ${OUTPUT_CUT}`, "SkeinWarning");
			settled = { end };
		} catch (error) {
			const end = this.#endOf(error);
			settled = end === undefined ? { error: explained(error) } : { end };
		}
		this.#status = "end" in settled ? settled.end.status : "failed";
		for (const output of [this.stdout, this.stderr]) output.end("error" in settled ? settled : {});
		this.#isStarted();
		// As with any promise, an error that nobody waits for is reported as an unhandled rejection.
		if ("error" in settled && !this.#isWatched) void Promise.reject(settled.error);
		return settled;
	}

	async #read(): Promise<ProgramEnd> {
		for (;;) {
			const { done, value } = await this.#call.next();
			if (done === true) return value;
			if ("pid" in value) {
				this.#started = value;
				this.#status = "running";
				this.#isStarted();
			} else await (value[0] === 1 ? this.stdout : this.stderr).add(value[1]);
		}
	}

	/** If the call was ended from here, the program's end has to be described here, too. */
	#endOf(error: unknown): ProcessEnd | undefined {
		if (isSkeinError(error, "SKEIN_TASK_DEADLINE")) return { code: null, signal: null, status: "timeout" };
		if (this.#requestedSignal === undefined || !isSkeinError(error, "SKEIN_TASK_CANCELLED")) return undefined;
		return { code: null, signal: this.#requestedSignal, status: "killed" };
	}
}

/**
 * Nodes that start no programs do not have this service. The original error would not help a user who has not read this
 * package.
 */
function explained(error: unknown): unknown {
	const isUnknown = /the service process|offer skein\/process\/run/;
	if (!isSkeinError(error, "SKEIN_UNSCHEDULABLE") || !isUnknown.test(error.message)) return error;
	const hint = 'a node starts only the programs that its configuration allows, such as processes: { allow: ["node"] }';
	return new SkeinError(error.code, `${error.message}; ${hint}`, { cause: error, details: error.details });
}
