import { type ActorClass, requireActor } from "@skein/registry";

const streamsByClass = new WeakMap<ActorClass, readonly string[]>();

/** Finds the generator methods of a class. Calls of these methods are streams. */
export function streamsOf(of: ActorClass): readonly string[] {
	let names = streamsByClass.get(of);
	if (names === undefined) {
		names = lookUp(of);
		streamsByClass.set(of, names);
	}
	return names;
}

function lookUp(of: ActorClass): string[] {
	const { hidden } = requireActor(of);
	const names: string[] = [];
	for (let at = of.prototype as object; at !== Object.prototype && at !== null; at = Object.getPrototypeOf(at)) {
		for (const name of Object.getOwnPropertyNames(at)) {
			const method = Object.getOwnPropertyDescriptor(at, name)?.value as unknown;
			if (typeof method === "function" && isGenerator(method) && !hidden.has(name)) names.push(name);
		}
	}
	return names;
}

const isGenerator = (method: object): boolean =>
	/^\[object (?:Async)?GeneratorFunction\]$/.test(Object.prototype.toString.call(method));
