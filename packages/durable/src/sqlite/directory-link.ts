/** The link to a store in a local directory, through the thread that owns its file. */
import type { Worker } from "node:worker_threads";
import {
	InFlight,
	realClock,
	realRandom,
	reconnectBackoff,
	SkeinError,
	startSqliteThread,
	wait,
	warnOfLostLog,
} from "@skein/kernel";
import type { ChangeHints, Exchange, Outcome, Reply, Request, SqlLink } from "../sql/exchange.js";
import { MAX_DOUBT_MS } from "../sql/exchange.js";
import { isInDoubt } from "../sql/sql-session.js";
import { packExchange, unpackOutcome } from "./pack-exchange.js";
import { unpackHints } from "./pack-hints.js";
import type { ThreadData, ThreadMessage, ThreadRequest } from "./store-thread.js";

/** Smaller batches spend much time on their commits. Larger ones leave the other threads without work. */
const BATCH_SIZE = 128;

/** @throws SKEIN_DURABLE_FORMAT, SKEIN_DURABLE_UNCONFIGURED, SKEIN_TRANSPORT_UNREACHABLE */
export async function openDirectoryLink(options: ThreadData): Promise<SqlLink> {
	const link = new DirectoryLink(options);
	await link.open();
	return link;
}

interface Pending {
	readonly resolve: (value: never) => void;
	readonly reject: (error: SkeinError) => void;
}

class DirectoryLink implements SqlLink {
	readonly batchSize: number | undefined;
	readonly #options: ThreadData;
	readonly #pending = new InFlight<Pending>();
	/** Set while the thread has the file open. */
	#worker: Worker | undefined;
	#opening: Promise<Worker> | undefined;
	/** The outcome of the exchange in flight, if the thread has sent it before its commit. */
	#uncommitted: Outcome | undefined;
	#count = 0;
	#listener = (_hints: ChangeHints): void => undefined;

	constructor(options: ThreadData) {
		this.#options = options;
		this.batchSize = options.sync === "full" ? undefined : BATCH_SIZE;
	}

	async exchange(exchange: Exchange): Promise<Outcome> {
		try {
			return unpackOutcome(await this.#request({ number: ++this.#count, exchange: packExchange(exchange) }));
		} catch (error) {
			const outcome = this.#uncommitted;
			if (outcome !== undefined && isInDoubt(error) && (await this.#hasCommitted(exchange))) return outcome;
			throw error;
		} finally {
			this.#uncommitted = undefined;
		}
	}

	read(reads: readonly Request[]): Promise<readonly Reply[]> {
		return this.#request({ number: ++this.#count, reads });
	}

	onHints(listener: (hints: ChangeHints) => void): void {
		this.#listener = listener;
	}

	async close(): Promise<void> {
		const worker = this.#worker;
		if (worker === undefined) return;
		worker.postMessage("close");
		await new Promise((resolve) => worker.once("exit", resolve));
	}

	/** Starts the thread, also after an earlier one has ended. */
	async open(): Promise<Worker> {
		// If the system refuses the thread, nothing is assigned, and the next request tries again.
		this.#opening ??= this.#connect(
			startSqliteThread(new URL("./store-thread.js", import.meta.url), "skein-durable", this.#options),
		);
		return this.#opening;
	}

	/** Asks the next thread about an exchange during which a thread has ended. Also false if the file cannot be read in time. */
	async #hasCommitted({ owner, number }: Exchange): Promise<boolean> {
		const deadline = realClock.now() + MAX_DOUBT_MS;
		for (let failures = 0; realClock.now() <= deadline; failures += 1) {
			try {
				const [reply] = await this.read([{ number: 0, operation: "hasCommitted", values: [owner, number] }]);
				return reply!.value === true;
			} catch {
				await wait(realClock, reconnectBackoff(failures, 1_000, realRandom));
			}
		}
		return false;
	}

	#request<T>(request: ThreadRequest): Promise<T> {
		const worker = this.#worker;
		if (worker === undefined) return this.open().then(() => this.#request(request));
		return new Promise((resolve, reject) => {
			this.#pending.set(request.number, { resolve, reject });
			worker.postMessage(request);
		});
	}

	async #connect(worker: Worker): Promise<Worker> {
		warnOfLostLog(worker, this.#options.directory);
		let fault: unknown = "it was closed";
		worker.on("error", (error) => {
			fault = error;
		});
		worker.on("message", (message: ThreadMessage) => {
			if ("hints" in message) for (const hints of message.hints) this.#listener(unpackHints(hints));
			else if ("uncommitted" in message) this.#uncommitted = message.uncommitted;
			else this.#settle(message);
		});
		worker.once("exit", (code) => {
			const hasFailed = code !== 0 && this.#worker !== undefined;
			this.#worker = undefined;
			this.#opening = undefined;
			const message = `the thread of the workflow store has stopped: ${String(fault)}`;
			const error = new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", message, { details: { isInDoubt: true } });
			for (const { reject } of this.#pending.takeAll()) reject(error);
			// Waiting readers repeat their queries, which starts the next thread.
			if (hasFailed) this.#listener({ hasWork: true, changed: "all" });
		});
		await new Promise((resolve, reject) => this.#pending.set(0, { resolve, reject }));
		// From now on it does not keep the process alive.
		worker.unref();
		this.#worker = worker;
		this.#listener({ hasWork: true, changed: "all" });
		return worker;
	}

	#settle({ number, value, error }: Reply): void {
		const { resolve, reject } = this.#pending.get(number)!;
		this.#pending.delete(number);
		if (error === undefined) resolve(value as never);
		else reject(new SkeinError(error.code, error.message));
	}
}
