/**
 * The functions that a gateway exposes: those of the program that match `gateway.expose`. Their ids are known at once,
 * and their types once the manifest has been read.
 */
import { MAX_TIMER_MS, nearestName, parseDuration, realClock, SkeinError } from "@skein/kernel";
import { type ManifestFunction, parseTypeText, type TupleModel, type TypeModel } from "@skein/macros/types";
import { type RegisteredFunction, realmFunctions } from "@skein/registry";
import type { JoinHandle, Placer, Runtime, StreamHandle } from "@skein/runtime";
import type { GatewaySettings } from "@skein/runtime/config";
import { inTrace } from "@skein/runtime/seam";
import type { CallContext } from "./call-context.js";
import { compileReader } from "./json/compile-reader.js";
import { MISMATCH, ReadState } from "./json/read-state.js";
import { isPlainJson } from "./json/write-json.js";
import { warnOfWorkflow } from "./warn-of-workflow.js";

/** The types of a function or a method. */
export interface Signature {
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
	 * Validates a JSON array and converts it to the arguments.
	 * @param length the length of the JSON string, without out-of-band buffers
	 * @throws SKEIN_CONTRACT_VIOLATION
	 */
	read(json: unknown, length: number, buffers?: readonly Uint8Array[]): unknown[];
	/** As `read`, for values that have their types already. They are converted only if they do not match as they are. */
	readDecoded(values: unknown, length: number): unknown[];
}

export type CallHandle = PromiseLike<unknown> & Pick<JoinHandle<unknown>, "abort" | "outcome" | "node" | "progress">;

/** A function, or a method of one actor. */
export interface Callable extends Signature {
	/** @throws SKEIN_TASK_DEADLINE if the client's deadline has passed */
	call(args: readonly unknown[], context: CallContext): CallHandle;
	/** @throws SKEIN_TASK_DEADLINE, SKEIN_GATEWAY_KEY */
	stream(args: readonly unknown[], context: CallContext): StreamHandle<unknown, unknown>;
}

export interface ExposedFunction extends Callable {
	call(args: readonly unknown[], context: CallContext): JoinHandle<unknown>;
}

export interface ExposedFunctions {
	readonly ids: readonly string[];
	/** @throws SKEIN_GATEWAY_UNKNOWN, SKEIN_GATEWAY_TYPES */
	find(id: string): ExposedFunction | Promise<ExposedFunction>;
	/** @throws SKEIN_GATEWAY_TYPES */
	all(): Promise<readonly ExposedFunction[]>;
}

export interface ExposeOptions {
	readonly runtime: Pick<Runtime, "place">;
	/** The ids of the functions that the program has. */
	readonly known: readonly string[];
	readonly types: Promise<readonly ManifestFunction[]>;
	readonly settings: Pick<GatewaySettings, "expose" | "timeout">;
	/** The tenant of the calls. Default: none. */
	readonly tenant?: string | undefined;
}

export function exposeFunctions({ runtime, known, types, settings, tenant }: ExposeOptions): ExposedFunctions {
	const ids = exposedIds(known, settings.expose);
	const place = () => (tenant === undefined ? runtime.place() : runtime.place().withTenant(tenant));
	const described = new Map<string, ExposedFunction>();
	const all = types.then((functions) => {
		for (const one of functions) if (ids.includes(one.id)) described.set(one.id, expose(one, place, settings.timeout));
		return [...described.values()];
	});
	// Later callers of `find` and `all` get this error.
	all.catch(() => undefined);
	const typed = async (id: string): Promise<ExposedFunction> => {
		await all;
		const found = described.get(id);
		if (found !== undefined) return found;
		throw unknownTypes(id);
	};
	return {
		ids,
		find: (id) => {
			const found = described.get(id);
			if (found !== undefined) return found;
			if (ids.includes(id)) {
				const pending = typed(id);
				// This may reject while the caller is still reading its request.
				pending.catch(() => undefined);
				return pending;
			}
			const nearest = nearestName(id, ids);
			const hint = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
			throw new SkeinError("SKEIN_GATEWAY_UNKNOWN", `this gateway exposes no function "${id}"${hint}`);
		},
		all: () => all,
	};
}

/** Never closures (their ids change with their source), methods (they need an actor) or service functions ("$"). */
export function exposedIds(known: readonly string[], expose: readonly string[]): string[] {
	const isExposed = patternOf(expose);
	return known.filter((id) => isExposed.test(id) && !/^\$|[~#]/.test(id)).sort();
}

export const unknownTypes = (id: string): SkeinError =>
	new SkeinError(
		"SKEIN_GATEWAY_TYPES",
		`the types of ${id} are not known, so the gateway cannot validate its arguments; run \`skein build\`, which writes them to skein.manifest.json${id.includes("#") ? " for public methods, but not for fields that hold functions, or for a class with its own `id` and `module`, whose source the gateway needs" : ""}`,
	);

/** @throws SKEIN_GATEWAY_TYPES */
export function signatureOf({ id, parameters, documentation, type, types }: ManifestFunction): Signature {
	const [parameterTypes, result] = [types?.parameters, types?.result].map((text) => parseTypeText(text ?? ""));
	if (parameterTypes?.kind !== "tuple" || result === undefined)
		throw new SkeinError("SKEIN_GATEWAY_TYPES", `the manifest does not contain the types of ${id}; rebuild it`);
	const readArguments = compileReader(parameterTypes);
	const read = (json: unknown, state: ReadState): unknown[] => {
		const args = readArguments(json, state);
		if (args === MISMATCH) throw state.error(id, parameters.names);
		return args as unknown[];
	};
	return {
		id,
		names: parameters.names,
		parameters: parameterTypes,
		result,
		isPlain: isPlainJson(result.kind === "stream" ? result.item : result),
		documentation,
		type,
		read: (json, length, buffers) => read(json, new ReadState(length, buffers)),
		readDecoded: (values, length) => {
			const args = readArguments(values, new ReadState(length, [], { mayConvert: false, isDecoded: true }));
			return args === MISMATCH ? read(values, new ReadState(length, [], { isDecoded: true })) : (args as unknown[]);
		},
	};
}

function expose(one: ManifestFunction, place: () => Placer, timeout: number): ExposedFunction {
	const { id } = one;
	// The entry may be replaced when a thread loads the function, which can reveal options that its source does not show.
	let known: RegisteredFunction | undefined;
	let timeoutMs = timeout;
	let placer = place();
	return {
		...signatureOf(one),
		call: (args, { deadline, trace, key }) => {
			const entry = realmFunctions.findById(id)!;
			if (entry !== known) {
				warnOfWorkflow(entry);
				timeoutMs = Math.min(ownTimeout(entry), timeout);
				placer = place().withTimeout(timeoutMs);
				known = entry;
			}
			// A call with an idempotency key outlives the client's deadline, because the client may retry.
			const remainingMs = key === undefined ? remainingTime(id, deadline) : timeoutMs;
			const callPlacer = remainingMs < timeoutMs ? place().withTimeout(remainingMs) : placer;
			return inTrace(trace, () => callPlacer.spawnFn(entry.fn, ...args));
		},
		stream: (args, { deadline, trace, key }) => {
			refuseStreamKey(id, key);
			const entry = realmFunctions.findById(id)!;
			const remainingMs = remainingTime(id, deadline);
			const callPlacer =
				remainingMs < Math.min(ownTimeout(entry), MAX_TIMER_MS) ? place().withTimeout(remainingMs) : place();
			return inTrace(trace, () => callPlacer.spawnStream(entry.fn, ...args));
		},
	};
}

/** @throws SKEIN_GATEWAY_KEY */
export function refuseStreamKey(id: string, key: string | undefined): void {
	if (key !== undefined)
		throw new SkeinError(
			"SKEIN_GATEWAY_KEY",
			`${id} returns a stream, which cannot be replayed for an idempotency key`,
		);
}

const ownTimeout = ({ id, options: { timeout } }: RegisteredFunction): number =>
	timeout === undefined ? Number.POSITIVE_INFINITY : parseDuration(timeout, `${id}: timeout`);

/** In milliseconds. */
function remainingTime(id: string, deadline: number | undefined): number {
	if (deadline === undefined) return Number.POSITIVE_INFINITY;
	const left = Math.ceil(deadline - realClock.now());
	if (left > 0) return left;
	throw new SkeinError("SKEIN_TASK_DEADLINE", `${id} was not started, because its client's deadline had passed`);
}

/** Compiles function ids with the wildcard `*` to a regular expression. An empty list matches nothing. */
export function patternOf(ids: readonly string[]): RegExp {
	const escaped = ids.map((one) => one.replace(/[\\^$.+?()[\]{}|]/g, "\\$&").replaceAll("*", ".*"));
	return new RegExp(`^(?:${ids.length === 0 ? "(?!)" : escaped.join("|")})$`);
}
