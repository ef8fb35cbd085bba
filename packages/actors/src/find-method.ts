/** Finds the method that a message names. Others may call public methods, but no getters, no other fields, and nothing that every object has. */

import { createResultCheck, type FunctionCodec } from "@skein/codec/typed";
import { isThenable, SkeinError } from "@skein/kernel";
import { type ActorClass, requireActor } from "@skein/registry";
import type { ActorOptions } from "./actor.js";
import type { ActorMethod } from "./actor-cell.js";
import { classLimits } from "./message-limits.js";

export interface FoundMethod {
	readonly method: ActorMethod;
	/** True if the method may run concurrently with other messages. */
	readonly isConcurrent: boolean;
	/** The time limit of a `tell` in milliseconds. 0 if there is none. */
	readonly tellLimit: number;
}

const methodsByClass = new WeakMap<ActorClass, Map<string, FoundMethod>>();

/** The last result of `findMethod`, because messages often repeat. */
let lastClass: ActorClass | undefined;
let lastName = "";
let lastFound: FoundMethod | undefined;

/** @throws SKEIN_ACTOR_METHOD */
export function findMethod(of: ActorClass, name: string): FoundMethod {
	if (of === lastClass && name === lastName) return lastFound!;
	let methods = methodsByClass.get(of);
	if (methods === undefined) {
		methods = new Map();
		methodsByClass.set(of, methods);
	}
	let found = methods.get(name);
	if (found === undefined) {
		found = lookUp(of, name);
		methods.set(name, found);
	}
	lastClass = of;
	lastName = name;
	lastFound = found;
	return found;
}

function lookUp(of: ActorClass, name: string): FoundMethod {
	const { id, hidden, options, inherited } = requireActor(of);
	const { reentrant = [] } = options as ActorOptions;
	if (name !== "constructor" && !hidden.has(name)) {
		for (let at = of.prototype as object; at !== Object.prototype && at !== null; at = Object.getPrototypeOf(at)) {
			const method = Object.getOwnPropertyDescriptor(at, name)?.value as unknown;
			if (typeof method !== "function") continue;
			const codec = inherited(name);
			const found = method as ActorMethod;
			return {
				method: codec === undefined ? found : withTypeChecks(found, `${id}#${name}`, codec),
				isConcurrent: reentrant.includes(name),
				tellLimit: classLimits(of).timeout,
			};
		}
	}
	throw new SkeinError("SKEIN_ACTOR_METHOD", `${id} has no public method "${name}"`, {
		details: { class: id, method: name },
	});
}

/**
 * Checks what an inherited method returns: its result, or the values of its stream. What a class's own methods return is
 * checked when it is sent.
 * Returns the method with an error in place of each value that does not have its type.
 */
function withTypeChecks(method: ActorMethod, id: string, codec: FunctionCodec): ActorMethod {
	const findError = createResultCheck(id, codec.generated!);
	const check = (result: unknown): unknown => {
		const error = findError(result);
		if (error !== undefined) throw error;
		return result;
	};
	return function (this: unknown, ...args: unknown[]) {
		const result = method.apply(this, args);
		if (isThenable(result)) return Promise.resolve(result).then(check);
		return isGenerator(result) ? checkedValues(result, codec) : check(result);
	};
}

const isGenerator = (value: unknown): value is AsyncGenerator | Generator =>
	typeof value === "object" &&
	value !== null &&
	(Symbol.asyncIterator in value || Symbol.iterator in value) &&
	"next" in value;

async function* checkedValues(stream: AsyncGenerator | Generator, codec: FunctionCodec): AsyncGenerator {
	const values = codec.valuesOf(0);
	try {
		for (let number = 1; ; number += 1) {
			const { done, value } = await stream.next();
			if (done === true) return value;
			const found = values?.check(value);
			if (found !== undefined) throw values!.refusal(found, number);
			yield value;
		}
	} finally {
		await stream.return(undefined);
	}
}
