/**
 * The shared values and kept results that clients hold, each under an id that only its client knows.
 *
 * V1  a value is freed when the gRPC call that created it ends, which includes the death of its client.
 * V2  a function gets only values that match its parameters. This is checked once per type.
 * V3  the arguments of a kept call stay alive until it ends, although its client does not wait for it.
 */
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { SkeinError, untilAborted } from "@skein/kernel";
import { type TypeModel, typeText } from "@skein/macros/types";
import type { JoinHandle, Runtime } from "@skein/runtime";
import type { Shared } from "@skein/runtime/seam";
import type { ExposedFunction } from "../exposed-functions.js";
import { compileReader } from "../json/compile-reader.js";
import { parseJson } from "../json/parse-json.js";
import { MISMATCH, ReadState } from "../json/read-state.js";
import { isBuiltIn, writeJson } from "../json/write-json.js";
import type { FunctionCall, RawArguments } from "./call-function.js";
import type { Caller } from "./grpc-calls.js";

interface Held {
	/** The name of its client. */
	readonly owner: string;
	readonly shared: Shared<unknown>;
	/** The types that it is known to match, as strings. */
	readonly types: Set<string>;
	/** One for its client, and one for each kept call that has it as an argument. */
	references: number;
}

const ANY: TypeModel = { kind: "any", why: "a shared value stands in its place" };

export class HeldValues {
	readonly #values = new Map<string, Held>();
	readonly #maxValues: number;
	readonly #runtime: Pick<Runtime, "run">;
	#count = 0;

	constructor(runtime: Pick<Runtime, "run">, maxValues: number) {
		this.#runtime = runtime;
		this.#maxValues = maxValues;
	}

	/**
	 * Resolves with the id of the value.
	 * @param type the value's type, if known
	 * @throws SKEIN_OVERLOADED, and the errors of `create`
	 */
	async hold({ client, cancelled }: Caller, create: () => Promise<Shared<unknown>>, type?: TypeModel): Promise<string> {
		if (this.#count >= this.#maxValues) {
			const message = `clients hold ${this.#maxValues} shared values at this gateway, which is the limit (gateway.maxCalls)`;
			throw new SkeinError("SKEIN_OVERLOADED", message);
		}
		this.#count += 1;
		const shared = await this.#runtime.run(create).catch((error: unknown) => {
			this.#count -= 1;
			throw error;
		});
		const id = randomUUID();
		const types = new Set(type === undefined ? [] : [typeText(type)]);
		const held = { owner: client.name, shared, types, references: 1 };
		this.#values.set(id, held);
		void untilAborted(cancelled).then(() => {
			this.#values.delete(id);
			this.#release(held);
		});
		return id;
	}

	/**
	 * Starts the call, and resolves with the id of its kept result.
	 * @param ids the held values among its arguments
	 */
	keep({ fn, args }: FunctionCall, ids: readonly string[], caller: Caller): Promise<string> {
		const create = async (): Promise<Shared<unknown>> => {
			const used = ids.flatMap((id) => this.#values.get(id) ?? []);
			const handle = fn.call(args, caller.context);
			for (const one of used) one.references += 1;
			void endOf(handle).then(() => {
				for (const one of used) this.#release(one);
			});
			return handle.keep();
		};
		return this.hold(caller, create, fn.result);
	}

	/** @throws SKEIN_OBJECT_GONE, or the error of the call that should have produced the value */
	value(id: string, caller: Caller): Promise<unknown> {
		const { shared } = this.#find(id, caller);
		return this.#runtime.run(() => shared.value());
	}

	/**
	 * Reads the arguments of a call. `raw.ids` has, for each argument, the id of the value that replaces it, or "".
	 * @throws SKEIN_CONTRACT_VIOLATION, and the errors of `value`
	 */
	async read(fn: ExposedFunction, raw: RawArguments & { ids: readonly string[] }, caller: Caller): Promise<unknown[]> {
		const { list, length, buffers, ids } = raw;
		if (ids.length === 0 || !Array.isArray(list)) return fn.read(list, length, buffers);
		const { items, rest } = fn.parameters;
		const restItems = rest === undefined ? [] : list.slice(items.length).map(() => ({ type: rest, optional: false }));
		const all = [...items, ...restItems];
		const withPlaceholders = all.map((one, at) => (ids[at] ? { ...one, type: ANY } : one));
		const readInline = compileReader({ ...fn.parameters, items: withPlaceholders });
		const state = new ReadState(length, buffers);
		const args = readInline(list, state);
		if (args === MISMATCH) throw state.error(fn.id, fn.names);
		const substitute = async (one: unknown, at: number): Promise<unknown> =>
			ids[at] ? argumentOf(this.#find(ids[at], caller), { fn, at, type: all[at]!.type }) : one;
		return this.#runtime.run(() => Promise.all((args as unknown[]).map(substitute)));
	}

	#release(held: Held): void {
		held.references -= 1;
		if (held.references > 0) return;
		this.#count -= 1;
		// This fails only if the value's node is gone, and then so is its memory.
		held.shared.free().catch(() => undefined);
	}

	#find(id: string, { client }: Caller): Held {
		const held = this.#values.get(id);
		if (held?.owner === client.name) return held;
		throw new SkeinError(
			"SKEIN_OBJECT_GONE",
			"the shared value was freed, or its connection to the gateway was closed",
		);
	}
}

/** The progress stream ends with the task. Awaiting the handle would fetch the result. */
async function endOf(handle: JoinHandle<unknown>): Promise<void> {
	try {
		for await (const _ of handle.progress);
	} catch {
		// A report that cannot be decoded here ends the stream early.
		await handle.outcome();
	}
}

/** Returns the shared value if it has the type, or a copy if it needs a conversion, such as from an array to a set. */
async function argumentOf(
	{ shared, types }: Held,
	{ fn, at, type }: { fn: ExposedFunction; at: number; type: TypeModel },
): Promise<unknown> {
	if (type.kind === "any" || types.has(typeText(type))) return shared;
	const value = await shared.value();
	const buffers: Buffer[] = [];
	const json = writeJson(value, false, buffers);
	const reader = compileReader(type);
	// Reading its JSON would turn a date into a string wherever the type allows both, as `unknown` does.
	const options = { isDecoded: true, allowsNonFinite: true };
	const unconverted = reader(value, new ReadState(json.length, [], { ...options, mayConvert: false }));
	if (!isDeepStrictEqual(unconverted, value)) {
		const converted = reader(value, new ReadState(json.length, [], options));
		if (converted !== MISMATCH && isChangedByJson(value)) return converted;
		const state = new ReadState(json.length, buffers);
		state.path.push(at);
		const read = reader(parseJson(json), state);
		if (read === MISMATCH) throw state.error(fn.id, fn.names);
		if (!isDeepStrictEqual(read, value)) return read;
	}
	types.add(typeText(type));
	return shared;
}

/** Whether JSON would turn a part of the value into something else, such as NaN into null. */
function isChangedByJson(value: unknown): boolean {
	if (typeof value === "number") return !Number.isFinite(value);
	if (typeof value !== "object" || value === null) return typeof value === "bigint";
	return isBuiltIn(value) || Object.values(value).some(isChangedByJson);
}
