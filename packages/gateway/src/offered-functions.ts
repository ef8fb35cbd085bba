/**
 * The functions that a gateway offers: those that the program has and the configuration exposes. Their names are known
 * at once, and their types once the manifest was read.
 */
import { nearestName, parseDuration, realClock, SkeinError } from "@skein/kernel";
import { type ManifestFunction, parseTypeText, type TupleModel, type TypeModel } from "@skein/macros/types";
import { type RegisteredFunction, realmFunctions } from "@skein/registry";
import type { JoinHandle, Placer, Runtime, StreamHandle } from "@skein/runtime";
import type { GatewaySettings } from "@skein/runtime/config";
import { inTrace } from "@skein/runtime/seam";
import type { CallTerms } from "./call-terms.js";
import { compileReader } from "./json/compile-reader.js";
import { MISFIT, Reading } from "./json/reading.js";
import { isPlainJson } from "./json/write-json.js";

export interface OfferedFunction {
	readonly id: string;
	/** The names of the parameters. */
	readonly names: readonly string[];
	readonly parameters: TupleModel;
	readonly result: TypeModel;
	/** Whether the result, or each value of its stream, can be written as plain JSON. */
	readonly isPlain: boolean;
	readonly documentation: string;
	/** The type as TypeScript shows it. */
	readonly type: string;
	/**
	 * Turns a list from JSON into the arguments.
	 * @param length the length of the list's text; buffers may be beside it
	 * @throws SKEIN_CONTRACT_VIOLATION
	 */
	read(json: unknown, length: number, buffers?: readonly Uint8Array[]): unknown[];
	/** @throws SKEIN_TASK_DEADLINE if the client waits no longer */
	call(args: readonly unknown[], terms: CallTerms): JoinHandle<unknown>;
	/** @throws SKEIN_TASK_DEADLINE, SKEIN_GATEWAY_KEY */
	stream(args: readonly unknown[], terms: CallTerms): StreamHandle<unknown, unknown>;
}

export interface OfferedFunctions {
	readonly ids: readonly string[];
	/** @throws SKEIN_GATEWAY_UNKNOWN, SKEIN_GATEWAY_TYPES */
	find(id: string): OfferedFunction | Promise<OfferedFunction>;
	/** @throws SKEIN_GATEWAY_TYPES */
	all(): Promise<readonly OfferedFunction[]>;
}

export interface OfferOptions {
	readonly runtime: Pick<Runtime, "place">;
	/** The ids of the functions that the program has. */
	readonly known: readonly string[];
	readonly types: Promise<readonly ManifestFunction[]>;
	readonly settings: Pick<GatewaySettings, "expose" | "timeout">;
	/** The tenant of the calls. Default: none. */
	readonly tenant?: string | undefined;
}

export function offerFunctions({ runtime, known, types, settings, tenant }: OfferOptions): OfferedFunctions {
	const isExposed = patternOf(settings.expose);
	// The name of a closure changes with its text, so nobody could rely on it. A method needs an actor. Nodes ask each other by names with "$".
	const ids = known.filter((id) => isExposed.test(id) && !/^\$|[~#]/.test(id)).sort();
	const place = () => (tenant === undefined ? runtime.place() : runtime.place().withTenant(tenant));
	const described = new Map<string, OfferedFunction>();
	const all = types.then((functions) => {
		for (const one of functions) if (ids.includes(one.id)) described.set(one.id, offer(one, place, settings.timeout));
		return [...described.values()];
	});
	// Whoever asks later gets this error.
	all.catch(() => undefined);
	const typed = async (id: string): Promise<OfferedFunction> => {
		await all;
		const found = described.get(id);
		if (found !== undefined) return found;
		throw new SkeinError("SKEIN_GATEWAY_TYPES", `the types of ${id} are not known; is it in the manifest?`);
	};
	return {
		ids,
		find: (id) => {
			const found = described.get(id);
			if (found !== undefined) return found;
			if (ids.includes(id)) {
				const waiting = typed(id);
				// The caller may still read its request when this fails.
				waiting.catch(() => undefined);
				return waiting;
			}
			const nearest = nearestName(id, ids);
			const hint = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
			throw new SkeinError("SKEIN_GATEWAY_UNKNOWN", `this gateway exposes no function "${id}"${hint}`);
		},
		all: () => all,
	};
}

function offer(one: ManifestFunction, place: () => Placer, timeout: number): OfferedFunction {
	const { id, parameters, documentation, type, types } = one;
	const [given, result] = [types?.parameters, types?.result].map((text) => parseTypeText(text ?? ""));
	if (given?.kind !== "tuple" || result === undefined)
		throw new SkeinError("SKEIN_GATEWAY_TYPES", `the manifest does not contain the types of ${id}; rebuild it`);
	const readArguments = compileReader(given);
	// This may change when a thread has loaded the function, because its options may be more than its source text
	// shows.
	let known: RegisteredFunction | undefined;
	let longest = timeout;
	let placer = place();
	return {
		id,
		names: parameters.names,
		parameters: given,
		result,
		isPlain: isPlainJson(result.kind === "stream" ? result.item : result),
		documentation,
		type,
		read: (json, length, buffers) => {
			const reading = new Reading(length, buffers);
			const args = readArguments(json, reading);
			if (args === MISFIT) throw reading.error(id, parameters.names);
			return args as unknown[];
		},
		call: (args, { deadline, trace, key }) => {
			const entry = realmFunctions.findById(id)!;
			if (entry !== known) {
				longest = Math.min(ownTimeout(entry), timeout);
				placer = place().withTimeout(longest);
				known = entry;
			}
			// A call with a key goes on, because its client may ask again.
			const left = key === undefined ? timeLeft(id, deadline) : longest;
			const own = left < longest ? place().withTimeout(left) : placer;
			return inTrace(trace, () => own.spawnFn(entry.fn, ...args));
		},
		stream: (args, { deadline, trace, key }) => {
			if (key !== undefined)
				throw new SkeinError(
					"SKEIN_GATEWAY_KEY",
					`${id} returns a stream, which cannot be replayed for an idempotency key`,
				);
			const entry = realmFunctions.findById(id)!;
			const left = timeLeft(id, deadline);
			const own = left < Math.min(ownTimeout(entry), MAX_TIMER_MS) ? place().withTimeout(left) : place();
			return inTrace(trace, () => own.spawnStream(entry.fn, ...args));
		},
	};
}

/** In milliseconds, about 24 days. */
const MAX_TIMER_MS = 2 ** 31 - 1;

const ownTimeout = ({ id, options: { timeout } }: RegisteredFunction): number =>
	timeout === undefined ? Number.POSITIVE_INFINITY : parseDuration(timeout, `${id}: timeout`);

/** In milliseconds. */
function timeLeft(id: string, deadline: number | undefined): number {
	if (deadline === undefined) return Number.POSITIVE_INFINITY;
	const left = Math.ceil(deadline - realClock.now());
	if (left > 0) return left;
	throw new SkeinError("SKEIN_TASK_DEADLINE", `${id} was not started, because its client's deadline had passed`);
}

/** Makes a regular expression of ids of functions in which `*` stands for any text. An empty list fits nothing. */
export function patternOf(ids: readonly string[]): RegExp {
	const escaped = ids.map((one) => one.replace(/[\\^$.+?()[\]{}|]/g, "\\$&").replaceAll("*", ".*"));
	return new RegExp(`^(?:${ids.length === 0 ? "(?!)" : escaped.join("|")})$`);
}
