/**
 * The fake external services that explored code uses. Requests and responses have latency.
 *
 * W1  a killed node sends no requests. Those that it sent before arrive.
 * W2  a response is lost only where the program retries: in a step with `retries`.
 * W3  arguments and responses are copied where possible, so that neither side can mutate the other's data.
 */
import { type Random, SkeinError } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { RunChecks } from "../checks/run-checks.js";
import { Machine } from "../machine.js";
import type { RunLog } from "./run-log.js";

/** The methods of a fake external service, for `World.service`. */
// biome-ignore lint/suspicious/noExplicitAny: any parameter list is inferred here
export type ServiceMethods = Readonly<Record<string, (...args: any[]) => unknown>>;

/** The client of a fake external service: the same methods, each returning a promise. */
export type ServiceClient<S extends ServiceMethods> = {
	readonly [K in keyof S]: (...args: Parameters<S[K]>) => Promise<Awaited<ReturnType<S[K]>>>;
};

/** The range of the one-way latency. Most latencies are short. */
const MIN_LATENCY_MS = 0.1;
const MAX_LATENCY_MS = 2_000;

export interface OutsideOptions {
	readonly machine: Machine;
	readonly random: Random;
	readonly story: RunLog;
	readonly checks: Pick<RunChecks, "asked">;
	/** Calls that a service makes go through this one. */
	readonly program: Runtime;
}

export class OutsideWorld {
	readonly #options: OutsideOptions;
	/** The arguments of each call, by service and method. */
	readonly #calls = new Map<string, (readonly unknown[])[]>();

	constructor(options: OutsideOptions) {
		this.#options = options;
	}

	service<S extends ServiceMethods>(name: string, methods: S): ServiceClient<S> {
		const client = Object.entries(methods).map(([key, method]) => {
			const full = `${name}.${key}`;
			if (this.#calls.has(full))
				throw new SkeinError("SKEIN_CONFIG_INVALID", `explore: two services are named "${name}"`);
			this.#calls.set(full, []);
			const { checks } = this.#options;
			return [key, (...args: unknown[]) => checks.asked(full, () => this.#ask(full, method.bind(methods), args))];
		});
		return Object.fromEntries(client) as ServiceClient<S>;
	}

	calls(method: string): readonly (readonly unknown[])[] {
		const calls = this.#calls.get(method);
		if (calls !== undefined) return calls;
		const known = [...this.#calls.keys()].join(", ") || "none";
		throw new SkeinError(
			"SKEIN_CONFIG_INVALID",
			`explore: no service has a method "${method}"; the methods are ${known}`,
		);
	}

	#ask(method: string, respond: (...args: unknown[]) => unknown, given: readonly unknown[]): Promise<unknown> {
		const { machine, program, story } = this.#options;
		const caller = Machine.here() ?? machine;
		if (caller.isOver) return new Promise(() => undefined);
		const args = given.map(copyOf);
		const call = story.asks(method);
		return new Promise((resolve, reject) => {
			machine.schedule(this.#way(), () => {
				this.#calls.get(method)!.push(args);
				call?.arrived();
				const response = program.run(async () => respond(...args));
				response.then(
					(value) => {
						const isLost = call?.isLost() === true;
						caller.schedule(this.#way(), () => (isLost ? reject(lost(method)) : resolve(copyOf(value))));
					},
					(error: unknown) => caller.schedule(this.#way(), () => reject(error)),
				);
			});
		});
	}

	#way(): number {
		return MIN_LATENCY_MS * (MAX_LATENCY_MS / MIN_LATENCY_MS) ** (this.#options.random.next() ** 3);
	}
}

/** The same as for a connection that breaks. */
const lost = (method: string): Error =>
	Object.assign(new Error(`the connection was closed before ${method} responded`), { code: "ECONNRESET" });

function copyOf<T>(value: T): T {
	if (typeof value !== "object" || value === null) return value;
	try {
		return structuredClone(value);
	} catch {
		return value;
	}
}
