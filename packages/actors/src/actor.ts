/** `actor`: declares that instances of a class are actors. The class stays an ordinary class: `new Room()` creates a local instance. */
import { type Duration, warnOnce } from "@skein/kernel";
import { type ActorClass, describeActor, registerActor } from "@skein/registry";
import { type LimitOptions, readLimits } from "./message-limits.js";
import type { RestartRule } from "./restart-budget.js";

/** The options of an actor class: restarts, idle timeout, message timeouts and mailbox size. */
export interface ActorOptions extends LimitOptions {
	/**
	 * Restarts the actor after a crash, with the same reference and fresh state, at most `limit` times within `within`.
	 * By default a crash ends the actor.
	 */
	readonly restart?: RestartRule;
	/**
	 * A keyed actor (`actorOf`) is deactivated after this long without a call, and the next call activates it again.
	 * Default: 15 minutes. 0 keeps it active.
	 */
	readonly idleTimeout?: Duration;
	/**
	 * After a node has joined or gone, or a save has failed, a keyed actor compares its revision with the store. If the store does not
	 * respond, the actor warns and responds from memory, which may be outdated. With `false`, it also compares whenever its last
	 * comparison is 5 s old, and its calls fail with SKEIN_ACTOR_STATE_UNCONFIRMED until the store responds. `tell`s still run.
	 * Default: true.
	 */
	readonly staleReads?: boolean;
	/** The id of the class. Needed, together with `module`, only if the macro does not process the class's file. */
	readonly id?: string;
	/** `import.meta.url` of the module that declares the class. */
	readonly module?: string;
}

/** The class decorator that `actor()` returns. It works as a legacy and as a standard decorator. */
export type ActorDecorator = <C extends ActorClass>(actorClass: C, context?: ClassDecoratorContext) => void;

/**
 * Returns a decorator that declares a class as an actor: write `@actor()` or `@actor({ timeout: "2s" })` above the
 * class. An actor is an instance that lives in one thread of one node and handles one message at a time. Start one with
 * `spawnActor` or `actorOf`.
 */
export function actor(options?: ActorOptions): ActorDecorator;
/**
 * Declares a class as an actor without a decorator, and returns the class.
 * @example actor(Room, { restart: { limit: 3, within: "5s" } });
 */
export function actor<C extends ActorClass>(actorClass: C, options?: ActorOptions): C;
export function actor(first?: ActorClass | ActorOptions, second: ActorOptions = {}): unknown {
	if (typeof first === "function") return declare(first, second);
	if (typeof second === "function") {
		const { name } = second as ActorClass;
		warnOnce(`actor(options, ${name}) has no effect; write actor(${name}, options)`, "SKEIN_FUNCTION_OPTIONS");
	}
	return (actorClass: ActorClass): void => void declare(actorClass, first ?? {});
}

function declare<C extends ActorClass>(actorClass: C, options: ActorOptions): C {
	const { id, module } = options;
	readLimits(actorClass.name, options);
	describeActor(actorClass, options);
	return id === undefined || module === undefined ? actorClass : registerActor(actorClass, { id, module });
}
