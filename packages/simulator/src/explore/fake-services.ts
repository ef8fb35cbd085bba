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

/** The client of a fake that is a class instance or has nested objects. */
export type NestedServiceClient<S extends object> = {
	readonly [K in keyof S]: S[K] extends (...args: infer A) => infer R
		? (...args: A) => Promise<Awaited<R>>
		: S[K] extends object
			? NestedServiceClient<S[K]>
			: undefined;
};

/** The range of the one-way latency. Most latencies are short. */
const MIN_LATENCY_MS = 0.1;
const MAX_LATENCY_MS = 2_000;

export interface FakeServicesOptions {
	readonly machine: Machine;
	readonly random: Random;
	readonly log: RunLog;
	readonly checks: Pick<RunChecks, "trackRequest">;
	/** The runtime for the calls that a service makes. */
	readonly program: Runtime;
}

export class FakeServices {
	readonly #options: FakeServicesOptions;
	/** The arguments of each call, by service and method. */
	readonly #calls = new Map<string, (readonly unknown[])[]>();

	constructor(options: FakeServicesOptions) {
		this.#options = options;
	}

	service<S extends object>(name: string, methods: S): NestedServiceClient<S> {
		return this.#clientOf(name, methods, new Map()) as NestedServiceClient<S>;
	}

	/** @param clients of the objects seen so far, because they may refer to each other */
	#clientOf(name: string, fake: object, clients: Map<unknown, object>): object {
		const client: Record<string, unknown> = {};
		clients.set(fake, client);
		for (const [key, member] of membersOf(fake)) {
			const full = `${name}.${key}`;
			if (typeof member === "function") {
				if (this.#calls.has(full))
					throw new SkeinError("SKEIN_CONFIG_INVALID", `explore: two services are named "${name}"`);
				this.#calls.set(full, []);
				const { checks } = this.#options;
				client[key] = (...args: unknown[]) =>
					checks.trackRequest(full, () => this.#request(full, member.bind(fake), args));
			} else if (isNamespace(member)) client[key] = clients.get(member) ?? this.#clientOf(full, member, clients);
		}
		return client;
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

	#request(method: string, respond: (...args: unknown[]) => unknown, given: readonly unknown[]): Promise<unknown> {
		const { machine, program, log } = this.#options;
		const caller = Machine.here() ?? machine;
		if (caller.isOver) return new Promise(() => undefined);
		const args = given.map(copyOf);
		const call = log.onServiceCall(method);
		return new Promise((resolve, reject) => {
			machine.schedule(this.#latency(), () => {
				this.#calls.get(method)!.push(args);
				call?.arrived();
				const response = program.run(async () => respond(...args));
				response.then(
					(value) => {
						const isLost = call?.isLost() === true;
						caller.schedule(this.#latency(), () => (isLost ? reject(connectionReset(method)) : resolve(copyOf(value))));
					},
					(error: unknown) => caller.schedule(this.#latency(), () => reject(error)),
				);
			});
		});
	}

	#latency(): number {
		return MIN_LATENCY_MS * (MAX_LATENCY_MS / MIN_LATENCY_MS) ** (this.#options.random.next() ** 3);
	}
}

/** Arrays, maps and the like are a fake's data. */
const isNamespace = (value: unknown): value is object =>
	/^\[object (?:Object|Module)\]$/.test(Object.prototype.toString.call(value));

/** Own and inherited members, without those that all objects have. Inherited getters are not called. */
function membersOf(fake: object): Map<string, unknown> {
	const members = new Map<string, unknown>(Object.entries(fake));
	for (let owner = fake; owner !== null && owner !== Function.prototype; owner = Object.getPrototypeOf(owner))
		for (const [key, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner)))
			if (!members.has(key) && !(key in Object.prototype)) members.set(key, value);
	return members;
}

/** A lost response looks like a connection reset. */
const connectionReset = (method: string): Error =>
	Object.assign(new Error(`the connection was closed before ${method} responded`), { code: "ECONNRESET" });

function copyOf<T>(value: T): T {
	if (typeof value !== "object" || value === null) return value;
	try {
		return structuredClone(value);
	} catch {
		return value;
	}
}
