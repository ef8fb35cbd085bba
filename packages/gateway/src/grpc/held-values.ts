/**
 * Shared values and kept results that clients have, each under an id that only its client was told.
 *
 * V1  a value is freed when the call that has made it is over, so also when its client is killed.
 * V2  a function gets only what fits its parameter. That is checked once for each type.
 * V3  a kept call does not lose its arguments, although its client does not wait for it.
 */
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { SkeinError, untilAborted } from "@skein/kernel";
import { type TypeModel, typeText } from "@skein/macros/types";
import type { JoinHandle, Runtime } from "@skein/runtime";
import type { Shared } from "@skein/runtime/seam";
import { compileReader } from "../json/compile-reader.js";
import { parseJson } from "../json/parse-json.js";
import { MISFIT, Reading } from "../json/reading.js";
import { writeJson } from "../json/write-json.js";
import type { OfferedFunction } from "../offered-functions.js";
import type { FunctionCall, SentArguments } from "./call-function.js";
import type { Asker } from "./grpc-calls.js";

interface Held {
	/** The name of its client. */
	readonly owner: string;
	readonly shared: Shared<unknown>;
	/** The types that it is known to have, as text. */
	readonly types: Set<string>;
	/** Its client, and the kept calls that have it as an argument. */
	users: number;
}

const ANY: TypeModel = { kind: "any", why: "a shared value stands in its place" };

export class HeldValues {
	readonly #values = new Map<string, Held>();
	readonly #most: number;
	readonly #runtime: Pick<Runtime, "run">;
	#count = 0;

	constructor(runtime: Pick<Runtime, "run">, most: number) {
		this.#runtime = runtime;
		this.#most = most;
	}

	/**
	 * Resolves with the id of the value.
	 * @param type the type that the value has, if that is known
	 * @throws SKEIN_OVERLOADED, and the errors of `make`
	 */
	async hold({ client, gone }: Asker, make: () => Promise<Shared<unknown>>, type?: TypeModel): Promise<string> {
		if (this.#count >= this.#most) {
			const what = `clients hold ${this.#most} shared values at this gateway, which is the limit (gateway.maxCalls)`;
			throw new SkeinError("SKEIN_OVERLOADED", what);
		}
		this.#count += 1;
		const shared = await this.#runtime.run(make).catch((error: unknown) => {
			this.#count -= 1;
			throw error;
		});
		const id = randomUUID();
		const types = new Set(type === undefined ? [] : [typeText(type)]);
		const held = { owner: client.name, shared, types, users: 1 };
		this.#values.set(id, held);
		void untilAborted(gone).then(() => {
			this.#values.delete(id);
			this.#leave(held);
		});
		return id;
	}

	/** Makes the call, and resolves with the id of its result. @param ids those of the values among its arguments */
	keep({ fn, args }: FunctionCall, ids: readonly string[], asker: Asker): Promise<string> {
		const make = async (): Promise<Shared<unknown>> => {
			const used = ids.flatMap((id) => this.#values.get(id) ?? []);
			const handle = fn.call(args, asker.terms);
			for (const one of used) one.users += 1;
			void endOf(handle).then(() => {
				for (const one of used) this.#leave(one);
			});
			return handle.keep();
		};
		return this.hold(asker, make, fn.result);
	}

	/** @throws SKEIN_OBJECT_GONE, and the error of the call whose result it is */
	value(id: string, asker: Asker): Promise<unknown> {
		const { shared } = this.#find(id, asker);
		return this.#runtime.run(() => shared.value());
	}

	/**
	 * Reads the arguments of a call.
	 * @param ids for each argument, the id of the value that stands in its place, or empty text
	 * @throws SKEIN_CONTRACT_VIOLATION, and as `value`
	 */
	async read(fn: OfferedFunction, sent: SentArguments & { ids: readonly string[] }, asker: Asker): Promise<unknown[]> {
		const { list, length, buffers, ids } = sent;
		if (ids.length === 0 || !Array.isArray(list)) return fn.read(list, length, buffers);
		const { items, rest } = fn.parameters;
		const further = rest === undefined ? [] : list.slice(items.length).map(() => ({ type: rest, optional: false }));
		const all = [...items, ...further];
		const own = all.map((one, at) => (ids[at] ? { ...one, type: ANY } : one));
		const others = compileReader({ ...fn.parameters, items: own });
		const reading = new Reading(length, buffers);
		const args = others(list, reading);
		if (args === MISFIT) throw reading.error(fn.id, fn.names);
		const inPlace = async (one: unknown, at: number): Promise<unknown> =>
			ids[at] ? argumentOf(this.#find(ids[at], asker), { fn, at, type: all[at]!.type }) : one;
		return this.#runtime.run(() => Promise.all((args as unknown[]).map(inPlace)));
	}

	#leave(held: Held): void {
		held.users -= 1;
		if (held.users > 0) return;
		this.#count -= 1;
		// It fails only if its node is gone, and the memory with it.
		held.shared.free().catch(() => undefined);
	}

	#find(id: string, { client }: Asker): Held {
		const held = this.#values.get(id);
		if (held?.owner === client.name) return held;
		throw new SkeinError(
			"SKEIN_OBJECT_GONE",
			"the shared value was freed, or its connection to the gateway was closed",
		);
	}
}

/** The reports end with the task. To wait for the handle itself would fetch the result. */
async function endOf({ progress }: JoinHandle<unknown>): Promise<void> {
	for await (const _ of progress);
}

/** The shared value itself if it has the type. If it only can be read as that type, as a list can as a set, then a copy. */
async function argumentOf(
	{ shared, types }: Held,
	{ fn, at, type }: { fn: OfferedFunction; at: number; type: TypeModel },
): Promise<unknown> {
	if (type.kind === "any" || types.has(typeText(type))) return shared;
	const value = await shared.value();
	const buffers: Buffer[] = [];
	const json = writeJson(value, false, buffers);
	const reading = new Reading(json.length, buffers);
	reading.path.push(at);
	const read = compileReader(type)(parseJson(json), reading);
	if (read === MISFIT) throw reading.error(fn.id, fn.names);
	if (!isDeepStrictEqual(read, value)) return read;
	types.add(typeText(type));
	return shared;
}
