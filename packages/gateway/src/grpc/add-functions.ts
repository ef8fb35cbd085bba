/**
 * Exposes the functions over gRPC: through the generic service, which takes their ids, and as one method per function.
 */
import { SkeinError, warnOnce } from "@skein/kernel";
import { jsonSchema } from "@skein/macros/types";
import type { Runtime } from "@skein/runtime";
import type { Shared } from "@skein/runtime/seam";
import type { ExposedFunction } from "../exposed-functions.js";
import * as generic from "../generated/skein/gateway/v1/gateway.js";
import { parseJson } from "../json/parse-json.js";
import { findBuffer, isBufferView, withExactIntegers, writeJson } from "../json/write-json.js";
import { type FindMemory, readExact, writeExact } from "../python/exact-json.js";
import { callFunction, expectKind, type FunctionCall, type RawArguments, streamFunction } from "./call-function.js";
import { type FunctionService, isStream } from "./function-services.js";
import { BYTES, type Caller, decode, type GrpcCalls } from "./grpc-calls.js";
import { HeldValues } from "./held-values.js";
import { type DecodeContext, type OnMissing, readFields, writeFields } from "./message-codec.js";
import type { MessageType } from "./message-type.js";

export const GENERIC_SERVICE = "skein.gateway.v1.GatewayService";

export interface Sharing {
	readonly runtime: Pick<Runtime, "run">;
	share(value: unknown): Promise<Shared<unknown>>;
	readonly findMemory: FindMemory;
	/** How many shared values clients may hold at once. */
	readonly maxValues: number;
	/** Aborts when the gateway closes. */
	readonly closing: AbortSignal;
}

export function addFunctions(calls: GrpcCalls, { runtime, share, findMemory, maxValues, closing }: Sharing): void {
	const path = `/${GENERIC_SERVICE}`;
	const held = new HeldValues(runtime, maxValues);
	const callOf = async (request: generic.CallRequest, caller: Caller, wantsStream = false): Promise<FunctionCall> => {
		const fn = await caller.client.functions.find(request.function);
		expectKind(fn, wantsStream);
		return { fn, args: await held.read(fn, { ...parseArguments(request.arguments), ids: request.shared }, caller) };
	};
	calls.unary([`${path}/Call`, generic.CallRequest, BYTES], async (request, caller) => {
		const call = await callOf(request, caller);
		return callFunction(call, caller, (result) =>
			generic.CallResponse.encode({ result: toValue(call.fn, result) }).finish(),
		);
	});
	calls.stream([`${path}/Stream`, generic.StreamRequest, generic.StreamResponse], async function* (request, caller) {
		const call = await callOf(request, caller, true);
		for await (const { value, isEnd } of streamFunction(call, caller)) yield { value: toValue(call.fn, value), isEnd };
	});
	async function* hold({ value, call }: generic.HoldRequest, caller: Caller): AsyncGenerator<generic.HoldResponse> {
		if (call === undefined) {
			// A client that only serves functions has no use for shared values.
			if (caller.client.functions.ids.length === 0)
				throw new SkeinError("SKEIN_GATEWAY_UNKNOWN", "this gateway exposes no function that could use a shared value");
			yield { id: await held.hold(caller, async () => share(readExact(value ?? { json: "null", buffers: [] }))) };
			return;
		}
		yield { id: await held.keep(await callOf(call, caller), call.shared, caller) };
	}
	calls.stream([`${path}/Hold`, generic.HoldRequest, generic.HoldResponse], hold, closing);
	const findFile: FindMemory = (buffer) => {
		const memory = findMemory(buffer);
		return memory?.file === undefined ? undefined : memory;
	};
	calls.unary([`${path}/Fetch`, generic.FetchRequest, generic.FetchResponse], async ({ id, mapsMemory }, caller) =>
		writeExact(await held.value(id, caller), mapsMemory ? findFile : undefined),
	);
	calls.unary([`${path}/GetProblem`, generic.GetProblemRequest, generic.GetProblemResponse], async ({ id }) => ({
		problem: calls.errors.getProblem(id),
	}));
	const list = [`${path}/ListFunctions`, generic.ListFunctionsRequest, generic.ListFunctionsResponse] as const;
	calls.unary(list, async (_, { client }) => ({ functions: (await client.functions.all()).map(describe) }));
}

/** Adds the methods that report on nodes. Nodes without worker threads run no calls, and are left out. */
export function addNodes(calls: GrpcCalls, runtime: Pick<Runtime, "nodes">): void {
	const path = `/${GENERIC_SERVICE}`;
	const list = (): generic.Node[] =>
		runtime
			.nodes()
			.filter(({ threads }) => threads > 0)
			.map(({ name, threads, running, draining }) => ({ name, threads, running, isDraining: draining }));
	calls.unary([`${path}/ListNodes`, generic.ListNodesRequest, generic.ListNodesResponse], async () => ({
		nodes: list(),
	}));
	calls.unary([`${path}/GetStatus`, generic.GetStatusRequest, generic.GetStatusResponse], async (_, { client }) => {
		const active = list().filter(({ isDraining }) => !isDraining);
		const running = list().reduce((sum, node) => sum + node.running, 0);
		return { functions: client.functions.ids.length, nodes: active.length, running };
	});
}

/** @param isStrict whether the client is known to send every number, even 0 */
export function addService(
	calls: GrpcCalls,
	{ name, methods }: Pick<FunctionService, "name" | "methods">,
	isStrict: (caller: Caller) => boolean,
): void {
	for (const { name: method, fn, request, response } of methods) {
		const path = `/${name}/${method}`;
		const asZero = zeroWithWarning(path);
		const onMissing = warningOfMissing(fn.id);
		const callOf = async (caller: Caller): Promise<FunctionCall> => {
			const allowed = await caller.client.functions.find(fn.id);
			const absent = isStrict(caller) ? () => undefined : asZero;
			const read = { decode: (bytes: Uint8Array) => argumentsOf(fn, request, { bytes, absent }) };
			const { list, length, buffers } = decode(read, caller.bytes);
			return { fn: allowed, args: allowed.read(list, length, buffers) };
		};
		const write = (result: unknown): Uint8Array => writeFields(response, { result }, onMissing).finish();
		if (isStream(fn))
			calls.stream([path, BYTES, BYTES], async function* (_, caller) {
				for await (const { value, isEnd } of streamFunction(await callOf(caller), caller))
					if (!isEnd) yield write(value);
			});
		else calls.unary([path, BYTES, BYTES], async (_, caller) => callFunction(await callOf(caller), caller, write));
	}
}

/** Clients that were generated from the definitions of 0.2.0 omit a number that is 0. */
function zeroWithWarning(path: string): DecodeContext["absent"] {
	let hasWarned = false;
	return ({ name }) => {
		const remedy =
			"regenerate the client and use the service FunctionsV2, or set gateway.strictNumbers, to reject such calls";
		if (!hasWarned)
			process.emitWarning(`${path} was called without ${name}, which defaults to 0; ${remedy}`, {
				type: "SkeinWarning",
			});
		hasWarned = true;
		return 0;
	};
}

const warningOfMissing =
	(id: string): OnMissing =>
	({ name }) => {
		const message = `a result of ${id} has no value for the field ${name}, although its type requires one, so gRPC clients read a default such as 0; correct the function's return type`;
		warnOnce(message, "SKEIN_CONTRACT_VIOLATION", `missing field of ${id}`);
	};

function argumentsOf(
	{ parameters }: ExposedFunction,
	request: MessageType,
	{ bytes, absent }: Pick<DecodeContext, "absent"> & { bytes: Uint8Array },
): RawArguments {
	const buffers: Uint8Array[] = [];
	const list = readFields(request, bytes, { buffers, absent });
	const all = parameters.rest === undefined ? list : spreadLast(list, buffers);
	return { list: all.slice(0, all.findLastIndex((one) => one !== undefined) + 1), length: bytes.length, buffers };
}

/** The last field holds the rest parameter. */
function spreadLast(list: readonly unknown[], buffers: readonly Uint8Array[]): unknown[] {
	// A `Value` is null if it is omitted, and may hold any JSON.
	const rest = findBuffer(list.at(-1), buffers) ?? list.at(-1) ?? [];
	if (!Array.isArray(rest) && !isBufferView(rest)) throw new Error("the field of the rest parameter must be a list");
	return [...list.slice(0, -1), ...rest];
}

const describe = (fn: ExposedFunction): generic.OfferedFunction => ({
	id: fn.id,
	type: fn.type,
	documentation: fn.documentation,
	parameters: [...fn.names],
	isStream: isStream(fn),
	schema: jsonSchema(fn.parameters, { isExact: true }) as Record<string, unknown>,
});

function parseArguments({ json, buffers }: generic.Value = { json: "[]", buffers: [] }): RawArguments {
	try {
		return { list: parseJson(json), length: json.length, buffers };
	} catch (cause) {
		throw new SkeinError("SKEIN_GATEWAY_BODY", `the arguments are not valid JSON: ${(cause as Error).message}`, {
			cause,
		});
	}
}

function toValue(fn: ExposedFunction, value: unknown): generic.Value {
	const buffers: Buffer[] = [];
	return { json: withExactIntegers(writeJson(value, fn.isPlain, buffers)), buffers };
}
