/**
 * Time and randomness as the code of simulated machines sees them: timers, `Date`, `Math.random` and others like them. Code
 * outside gets the real ones, so the test runner and the test itself notice nothing.
 */

import { AsyncResource } from "node:async_hooks";
import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import timers from "node:timers";
import timersPromises from "node:timers/promises";
import { MessagePort } from "node:worker_threads";
import { MAX_TIMER_MS, realClock, SkeinError, type Timer } from "@skein/kernel";
import { simulatedValues } from "@skein/pool/thread";
import { timeSource } from "@skein/sync/time-source";
import type { Machine } from "./machine.js";
import { ports } from "./simulated-time.js";

type Callback = (...args: unknown[]) => void;
type FindMachine = () => Machine | undefined;
/** Replaces a built-in function. It gets the calling machine, and then the original arguments. */
type Simulated = (machine: Machine, ...args: never[]) => unknown;

class SimulatedTimer {
	readonly #machine: Machine;
	readonly #run: () => void;
	readonly #delayMs: number;
	#timer: Timer | undefined;

	constructor(machine: Machine, run: () => void, delayMs: number, repeats: boolean) {
		this.#machine = machine;
		this.#delayMs = Math.max(1, Number(delayMs) || 0);
		this.#run = () => {
			if (repeats) this.refresh();
			run();
		};
		this.refresh();
	}

	refresh(): this {
		this.#timer?.cancel();
		if (this.#delayMs < MAX_TIMER_MS) this.#timer = this.#machine.schedule(this.#delayMs, this.#run);
		return this;
	}

	close(): void {
		this.#timer?.cancel();
	}

	ref(): this {
		return this;
	}

	unref(): this {
		return this;
	}

	hasRef(): boolean {
		return true;
	}

	[Symbol.dispose](): void {
		this.close();
	}
}

const timerFunction =
	(repeats: boolean): Simulated =>
	(machine, callback: Callback, delayMs = 0, ...args: unknown[]) => {
		// The callback belongs to the task that has set the timer.
		const resource = new AsyncResource("Timeout");
		return new SimulatedTimer(machine, () => resource.runInAsyncScope(callback, undefined, ...args), delayMs, repeats);
	};

/** The options of both promise-based timers. */
interface WaitOptions {
	readonly signal?: AbortSignal;
}

function sleep<T>(machine: Machine, delayMs = 1, value?: T, { signal }: WaitOptions = {}): Promise<T | undefined> {
	return new Promise((resolve, reject) => {
		const stop = (): void => {
			timer.close();
			reject(new DOMException("The operation was aborted", { name: "AbortError", cause: signal?.reason }));
		};
		const fire = (): void => {
			signal?.removeEventListener("abort", stop);
			resolve(value);
		};
		const timer = new SimulatedTimer(machine, fire, delayMs, false);
		if (signal?.aborted) stop();
		else signal?.addEventListener("abort", stop, { once: true });
	});
}

async function* tick<T>(
	machine: Machine,
	delayMs = 1,
	value?: T,
	options?: WaitOptions,
): AsyncGenerator<T | undefined> {
	for (;;) yield await sleep(machine, delayMs, value, options);
}

function abortAfter(machine: Machine, delayMs: number): AbortSignal {
	const controller = new AbortController();
	const onTimeout = (): void =>
		controller.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError"));
	machine.schedule(delayMs, onTimeout);
	return controller.signal;
}

let isSimulated = false;

/**
 * @returns a function that restores the originals
 * @throws SKEIN_CONFIG_INVALID if the realm is simulated already
 */
export function simulateRealm(find: FindMachine): () => void {
	if (isSimulated) {
		const message =
			"this process already has a test cluster; dispose of it first. It may belong to a concurrent test, or to one that has timed out";
		throw new SkeinError("SKEIN_CONFIG_INVALID", message);
	}
	isSimulated = true;
	const restores: (() => void)[] = [];
	const patch = (owner: object, key: string, value: unknown): void => {
		const before = Object.getOwnPropertyDescriptor(owner, key);
		Object.defineProperty(owner, key, {
			value,
			configurable: true,
			writable: true,
			enumerable: before?.enumerable ?? true,
		});
		restores.push(() => {
			if (before === undefined) Reflect.deleteProperty(owner, key);
			else Object.defineProperty(owner, key, before);
		});
	};
	const swap = (owner: object, key: string, simulated: Simulated): void => {
		const real = Reflect.get(owner, key) as (...args: unknown[]) => unknown;
		function swapped(this: unknown, ...args: unknown[]): unknown {
			const machine = find();
			return machine === undefined ? Reflect.apply(real, this, args) : simulated(machine, ...(args as never[]));
		}
		patch(owner, key, Object.defineProperties(swapped, Object.getOwnPropertyDescriptors(real)));
	};
	const swapClear = (owner: object, key: string): void => {
		const real = Reflect.get(owner, key) as (timer: unknown) => void;
		patch(owner, key, (timer: unknown) => (timer instanceof SimulatedTimer ? timer.close() : real(timer)));
	};

	for (const owner of [globalThis, timers]) {
		swap(owner, "setTimeout", timerFunction(false));
		swap(owner, "setInterval", timerFunction(true));
		swapClear(owner, "clearTimeout");
		swapClear(owner, "clearInterval");
	}
	swap(timersPromises, "setTimeout", sleep);
	swap(timersPromises, "setInterval", tick);
	swap(timersPromises.scheduler, "wait", (machine, delayMs: number, options?: WaitOptions) =>
		sleep(machine, delayMs, undefined, options),
	);
	swap(AbortSignal, "timeout", abortAfter);
	swap(performance, "now", (machine) => machine.now());
	swap(process, "hrtime", (machine, since: readonly [number, number] = [0, 0]) => {
		const nanoseconds = Math.round(machine.now() * 1e6) - since[0] * 1e9 - since[1];
		return [Math.floor(nanoseconds / 1e9), nanoseconds % 1e9];
	});
	swap(process.hrtime, "bigint", (machine) => BigInt(Math.round(machine.now() * 1e6)));
	swap(realClock, "now", (machine) => machine.now());
	swap(realClock, "schedule", (machine, delayMs: number, callback: () => void) => machine.schedule(delayMs, callback));
	swap(timeSource, "now", (machine) => machine.now());
	swap(timeSource, "schedule", (machine, at: number, run: () => void) => machine.schedule(at - machine.now(), run));
	swap(Math, "random", ({ random }) => random.next());
	for (const key of ["randomUUID", "getRandomValues"] as const) swap(globalThis.crypto, key, simulatedRandomness[key]);
	for (const key of ["randomUUID", "randomBytes", "randomInt"] as const) swap(crypto, key, simulatedRandomness[key]);
	// Bun and Deno may lack it.
	if ("randomUUIDv7" in crypto) swap(crypto, "randomUUIDv7", simulatedRandomness.randomUUIDv7);
	for (const key of ["postMessage", "close"] as const) {
		const real = MessagePort.prototype[key];
		patch(MessagePort.prototype, key, function (this: MessagePort, ...args: unknown[]): unknown {
			ports.wasUsed = true;
			return Reflect.apply(real, this, args);
		});
	}
	patch(simulatedValues, "find", () => find()?.values);
	const RealDate = Date;
	const now = (): number => find()?.date() ?? RealDate.now();
	const SimulatedDate = new Proxy(RealDate, {
		construct: (target, args, newTarget) =>
			Reflect.construct(target, args.length === 0 ? [now()] : args, newTarget) as Date,
		apply: (target) => new target(now()).toString(),
		get: (target, key) => (key === "now" ? now : Reflect.get(target, key)),
	});
	patch(globalThis, "Date", SimulatedDate);
	if (globalThis.Temporal !== undefined)
		for (const [key, read] of Object.entries(simulatedNow)) swap(Temporal.Now, key, read);
	// Now modules that have imported these functions by their names have the simulated ones, too.
	syncBuiltinESMExports();
	return () => {
		for (const restore of restores.reverse()) restore();
		syncBuiltinESMExports();
		isSimulated = false;
	};
}

const instant = (machine: Machine): Temporal.Instant => Temporal.Instant.fromEpochMilliseconds(machine.date());
const zoned = (machine: Machine, zone: Temporal.TimeZoneLike = Temporal.Now.timeZoneId()): Temporal.ZonedDateTime =>
	instant(machine).toZonedDateTimeISO(zone);

/** The functions of `Temporal.Now` that read the clock. */
const simulatedNow: Readonly<Record<string, (machine: Machine, zone?: Temporal.TimeZoneLike) => unknown>> = {
	instant,
	zonedDateTimeISO: zoned,
	plainDateTimeISO: (machine, zone) => zoned(machine, zone).toPlainDateTime(),
	plainDateISO: (machine, zone) => zoned(machine, zone).toPlainDate(),
	plainTimeISO: (machine, zone) => zoned(machine, zone).toPlainTime(),
};

type ResultCallback<T> = (error: null, value: T) => void;

const fill = ({ random }: Machine, bytes: Uint8Array): void => {
	for (let at = 0; at < bytes.length; at += 1) bytes[at] = random.next() * 256;
};

/** With a callback, the value comes in a later turn of the event loop, as it does from the real function. */
function returnOrCallBack<T>(value: T, done: ResultCallback<T> | undefined): T | undefined {
	if (done === undefined) return value;
	setImmediate(done, null, value);
	return undefined;
}

/** The functions of `crypto` that draw random values, for the code of a simulated machine. */
const simulatedRandomness = {
	randomUUID(machine: Machine): string {
		const bytes = Buffer.alloc(16);
		fill(machine, bytes);
		bytes[6] = (bytes[6]! & 0x0f) | 0x40;
		bytes[8] = (bytes[8]! & 0x3f) | 0x80;
		return bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
	},

	randomUUIDv7(machine: Machine): string {
		const time = Math.floor(machine.date()).toString(16).padStart(12, "0");
		return `${time.slice(0, 8)}-${time.slice(8)}-7${simulatedRandomness.randomUUID(machine).slice(15)}`;
	},

	getRandomValues<T extends ArrayBufferView>(machine: Machine, values: T): T {
		fill(machine, new Uint8Array(values.buffer, values.byteOffset, values.byteLength));
		return values;
	},

	randomBytes(machine: Machine, size: number, done?: ResultCallback<Buffer>): Buffer | undefined {
		const bytes = Buffer.alloc(size);
		fill(machine, bytes);
		return returnOrCallBack(bytes, done);
	},

	/** Takes `(max)` or `(min, max)`, and an optional callback. */
	randomInt({ random }: Machine, ...args: readonly (number | ResultCallback<number>)[]): number | undefined {
		const numbers = args.filter((arg) => typeof arg === "number");
		const done = args.find((arg) => typeof arg === "function");
		const [min, max] = numbers.length > 1 ? [numbers[0]!, numbers[1]!] : [0, numbers[0]!];
		return returnOrCallBack(min + Math.floor(random.next() * (max - min)), done);
	},
};
