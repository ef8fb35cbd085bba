/** The actor classes and methods that `gateway.actors` names, with the types of those methods. */
import { nearestName, SkeinError } from "@skein/kernel";
import type { ManifestFunction } from "@skein/macros/types";
import type { GatewaySettings } from "@skein/runtime/config";
import { type Signature, signatureOf, unknownTypes } from "./exposed-functions.js";

/** Its id is `<actor>#<name>`. */
export interface ExposedMethod extends Signature {
	/** The id of the class. */
	readonly actor: string;
	readonly name: string;
}

export class ExposedActors {
	/** The classes whose events the client may receive. */
	readonly broadcasters: readonly string[];
	/** Resolves when the types have been read. */
	readonly ready: Promise<void>;
	/** By class and name. A method is undefined while its types are unknown. */
	readonly #methods = new Map<string, Map<string, ExposedMethod | undefined>>();

	/**
	 * @param types never rejects
	 * @param allowed matches the ids of classes, of methods, or `<class>#events`
	 */
	constructor(actors: GatewaySettings["actors"], types: Promise<readonly ManifestFunction[]>, allowed = /^/) {
		const allows = (actor: string, name: string): boolean => allowed.test(actor) || allowed.test(`${actor}#${name}`);
		this.broadcasters = Object.keys(actors).filter((actor) => allows(actor, "events"));
		for (const [actor, all] of Object.entries(actors)) {
			const names = all.filter((name) => allows(actor, name));
			if (names.length > 0 || this.broadcasters.includes(actor))
				this.#methods.set(actor, new Map(names.map((name) => [name, undefined])));
		}
		this.ready = types.then((described) => {
			for (const [actor, methods] of this.#methods)
				for (const name of methods.keys()) {
					const found = described.find(({ id }) => id === `${actor}#${name}`);
					methods.set(name, found && { ...signatureOf(found), actor, name });
				}
		});
		// Requests get this error.
		this.ready.catch(() => undefined);
	}

	/** @throws SKEIN_GATEWAY_UNKNOWN */
	checkClass(actor: string): void {
		if (!this.#methods.has(actor)) throw notExposed("actor class", actor, []);
	}

	/** @throws SKEIN_GATEWAY_UNKNOWN */
	checkEvents(actor: string): void {
		if (!this.broadcasters.includes(actor)) throw notExposed("events of", actor, []);
	}

	/** Call this after `ready`. @throws SKEIN_GATEWAY_UNKNOWN, SKEIN_GATEWAY_TYPES */
	method(actor: string, name: string): ExposedMethod {
		const methods = this.#methods.get(actor);
		const found = methods?.get(name);
		if (found !== undefined) return found;
		if (methods?.has(name) === true) throw unknownTypes(`${actor}#${name}`);
		throw notExposed(`method of ${actor} named`, name, [...(methods?.keys() ?? [])]);
	}

	/** The methods whose types are known. */
	async all(): Promise<readonly ExposedMethod[]> {
		await this.ready;
		return [...this.#methods.values()].flatMap((methods) => [...methods.values()].flatMap((one) => one ?? []));
	}
}

const MAX_SHOWN_LENGTH = 200;

function notExposed(kind: string, name: string, known: readonly string[]): SkeinError {
	const shown = name.slice(0, MAX_SHOWN_LENGTH);
	const nearest = nearestName(shown, known);
	const hint = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
	return new SkeinError("SKEIN_GATEWAY_UNKNOWN", `this gateway exposes no ${kind} "${shown}" (gateway.actors)${hint}`);
}
