/** The proxy behind references and `tell`. */
import { warnOnce } from "@skein/kernel";

/** Reads the `RemoteActor` through the proxy. A `WeakMap` would make short-lived references expensive to collect. */
export const REMOTE: unique symbol = Symbol("skein.remote");

/** Programs probe any object for these members. A reference does not have them, because it is neither a promise nor convertible to JSON. */
const RESERVED_NAMES: ReadonlySet<string | symbol> = new Set(["then", "constructor", "toJSON"]);

/** Returns an object that has every method. Each method is created on first access. */
export const createMethods = (of: object, create: MethodFactory): object => new Proxy(of, new Methods(create));

type MethodFactory = (method: string) => (...args: unknown[]) => unknown;

/** This is a class because each reference has one, and closures would take more memory. */
class Methods implements ProxyHandler<object> {
	readonly #create: MethodFactory;
	#cache: Record<string, unknown> | undefined = undefined;
	/** The first method that was read. Many references need no other. */
	#name: string | undefined = undefined;
	#method: unknown = undefined;

	constructor(create: MethodFactory) {
		this.#create = create;
	}

	/** A function gets no warning, because tests replace methods with stubs. */
	set(own: object, name: string | symbol, value: unknown, receiver: unknown): boolean {
		if (typeof name === "string" && typeof value !== "function")
			warnOnce(
				`assigning to "${name}" of an actor reference does not change the actor; call a method that sets the field`,
				"SKEIN_ACTOR_STATE",
			);
		return Reflect.set(own, name, value, receiver);
	}

	get(own: object, name: string | symbol): unknown {
		if (name === REMOTE) return (own as { readonly [REMOTE]?: unknown })[REMOTE];
		if (name === this.#name) return this.#method;
		if (this.#cache !== undefined && Object.hasOwn(this.#cache, name)) return this.#cache[name as string];
		if (Object.hasOwn(own, name)) return Reflect.get(own, name);
		if (typeof name !== "string" || RESERVED_NAMES.has(name)) return undefined;
		const method = this.#create(name);
		if (this.#name === undefined) {
			this.#name = name;
			this.#method = method;
			return method;
		}
		this.#cache ??= {};
		this.#cache[name] = method;
		return method;
	}
}
