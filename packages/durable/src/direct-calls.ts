/**
 * A program in the main thread asks the service of its own node directly when it stores runs and waits for results. That saves
 * two calls for each run. One ordinary call stays in flight for all of them, so they still keep the process alive and end with the runtime.
 */
import { InFlight } from "@skein/kernel";
import { Runtime } from "@skein/runtime";
import { distributed, findCurrentTask, spawnBlocking } from "@skein/runtime/seam";
import type { NewRun, RunEnd } from "./run-store.js";

/** What a program asks of its `DurableService`. */
interface Service {
	store(run: NewRun): Promise<string>;
	end(id: string, isKnown: boolean): Promise<RunEnd>;
}

const ignore = (): void => undefined;
const byRuntime = new WeakMap<Runtime, DirectCalls>();

/** Is in flight while the program asks the service directly. */
const hold = distributed(
	{ id: "skein/durable/hold", module: import.meta.url, service: "durable" },
	async (): Promise<void> => byRuntime.get(Runtime.current())?.idle(),
);

export class DirectCalls {
	readonly #service: Service;
	/** Each aborts a request in flight. */
	readonly #pending = new InFlight<(error: unknown) => void>();
	#isHeld = false;
	#onIdle: (() => void) | undefined;

	private constructor(service: Service) {
		this.#service = service;
	}

	/** From now on, the program of this runtime asks `service` directly. */
	static offer(runtime: Runtime, service: Service): void {
		byRuntime.set(runtime, new DirectCalls(service));
	}

	/** Undefined in a task, whose calls must end with it, and until the service has started. */
	static find(): DirectCalls | undefined {
		return findCurrentTask() === undefined ? byRuntime.get(Runtime.current()) : undefined;
	}

	/** It gets the response of the store even at a shutdown, which still writes what was asked. */
	store(run: NewRun): Promise<string> {
		return this.#request((service) => service.store(run), false);
	}

	end(id: string, isKnown: boolean): Promise<RunEnd> {
		return this.#request((service) => service.end(id, isKnown), true);
	}

	#request<T>(request: (service: Service) => Promise<T>, isAbortable: boolean): Promise<T> {
		return new Promise((resolve, reject) => {
			this.#keepHeld();
			const response = request(this.#service);
			const key = this.#pending.add(isAbortable ? reject : ignore);
			response.then(
				(value) => {
					resolve(value);
					this.#forget(key);
				},
				(error: unknown) => {
					reject(error);
					this.#forget(key);
				},
			);
		});
	}

	/** Resolves when no request is in flight. */
	async idle(): Promise<void> {
		if (this.#pending.size > 0) await new Promise<void>((resolve) => (this.#onIdle = resolve));
	}

	#forget(key: number): void {
		if (this.#pending.delete(key) && this.#pending.size === 0) this.#onIdle?.();
	}

	#keepHeld(): void {
		if (this.#isHeld) return;
		const held = spawnBlocking(hold);
		this.#isHeld = true;
		held
			.finally(() => {
				this.#isHeld = false;
			})
			.then(() => this.#pending.size > 0 && this.#keepHeld())
			.catch((error: unknown) => {
				for (const reject of this.#pending.takeAll()) reject(error);
			});
	}
}
