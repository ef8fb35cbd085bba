/**
 * Offers the functions as gRPC methods: through the generic service, which takes their ids, and as one method for each
 * function.
 */
import { SkeinError } from "@skein/kernel";
import { jsonSchema } from "@skein/macros/types";
import type { Runtime } from "@skein/runtime";
import type { Shared } from "@skein/runtime/seam";
import * as generic from "../generated/skein/gateway/v1/gateway.js";
import { parseJson } from "../json/parse-json.js";
import { findBuffer, writeJson } from "../json/write-json.js";
import type { OfferedFunction } from "../offered-functions.js";
import { type FindMemory, readExact, writeExact } from "../python/exact-json.js";
import { callFunction, expectKind, type FunctionCall, type SentArguments, streamFunction } from "./call-function.js";
import { type FunctionService, isStream } from "./function-services.js";
import { type Asker, BYTES, decode, type GrpcCalls } from "./grpc-calls.js";
import { HeldValues } from "./held-values.js";
import { type Beside, readFields, writeFields } from "./message-codec.js";
import type { MessageType } from "./message-type.js";

export const GENERIC_SERVICE = "skein.gateway.v1.GatewayService";

export interface Sharing {
	readonly runtime: Pick<Runtime, "run">;
	share(value: unknown): Promise<Shared<unknown>>;
	readonly findMemory: FindMemory;
	/** How many values clients may have at once. */
	readonly most: number;
	/** Fires when the gateway ends. */
	readonly closing: AbortSignal;
}

export function addFunctions(calls: GrpcCalls, { runtime, share, findMemory, most, closing }: Sharing): void {
	const path = `/${GENERIC_SERVICE}`;
	const held = new HeldValues(runtime, most);
	const callOf = async (request: generic.CallRequest, asker: Asker, wantsStream = false): Promise<FunctionCall> => {
		const fn = await asker.client.functions.find(request.function);
		expectKind(fn, wantsStream);
		return { fn, args: await held.read(fn, { ...sent(request.arguments), ids: request.shared }, asker) };
	};
	calls.value([`${path}/Call`, generic.CallRequest, BYTES], async (request, asker) => {
		const call = await callOf(request, asker);
		return callFunction(call, asker, (result) =>
			generic.CallResponse.encode({ result: written(call.fn, result) }).finish(),
		);
	});
	calls.stream([`${path}/Stream`, generic.StreamRequest, generic.StreamResponse], async function* (request, asker) {
		const call = await callOf(request, asker, true);
		for await (const { value, isEnd } of streamFunction(call, asker)) yield { value: written(call.fn, value), isEnd };
	});
	async function* hold({ value, call }: generic.HoldRequest, asker: Asker): AsyncGenerator<generic.HoldResponse> {
		if (call === undefined) {
			// A process that only serves functions has no use for it.
			if (asker.client.functions.ids.length === 0)
				throw new SkeinError("SKEIN_GATEWAY_UNKNOWN", "this gateway exposes no function that could use a shared value");
			yield { id: await held.hold(asker, async () => share(readExact(value ?? { json: "null", buffers: [] }))) };
			return;
		}
		yield { id: await held.keep(await callOf(call, asker), call.shared, asker) };
	}
	calls.stream([`${path}/Hold`, generic.HoldRequest, generic.HoldResponse], hold, closing);
	const findFile: FindMemory = (buffer) => {
		const memory = findMemory(buffer);
		return memory?.file === undefined ? undefined : memory;
	};
	calls.value([`${path}/Fetch`, generic.FetchRequest, generic.FetchResponse], async ({ id, mapsMemory }, asker) =>
		writeExact(await held.value(id, asker), mapsMemory ? findFile : undefined),
	);
	calls.value([`${path}/GetProblem`, generic.GetProblemRequest, generic.GetProblemResponse], async ({ id }) => ({
		problem: calls.errors.whole(id),
	}));
	const list = [`${path}/ListFunctions`, generic.ListFunctionsRequest, generic.ListFunctionsResponse] as const;
	calls.value(list, async (_, { client }) => ({ functions: (await client.functions.all()).map(describe) }));
}

/** Says on which nodes calls run. Nodes without worker threads take none. */
export function addNodes(calls: GrpcCalls, runtime: Pick<Runtime, "nodes">): void {
	const path = `/${GENERIC_SERVICE}`;
	const list = (): generic.Node[] =>
		runtime
			.nodes()
			.filter(({ threads }) => threads > 0)
			.map(({ name, threads, running, draining }) => ({ name, threads, running, isDraining: draining }));
	calls.value([`${path}/ListNodes`, generic.ListNodesRequest, generic.ListNodesResponse], async () => ({
		nodes: list(),
	}));
	calls.value([`${path}/GetStatus`, generic.GetStatusRequest, generic.GetStatusResponse], async (_, { client }) => {
		const open = list().filter(({ isDraining }) => !isDraining);
		const running = list().reduce((sum, node) => sum + node.running, 0);
		return { functions: client.functions.ids.length, nodes: open.length, running };
	});
}

/** @param isStrict whether the client is known to send each number, also one that is 0 */
export function addService(
	calls: GrpcCalls,
	{ name, methods }: Pick<FunctionService, "name" | "methods">,
	isStrict: (asker: Asker) => boolean,
): void {
	for (const { name: method, fn, request, response } of methods) {
		const path = `/${name}/${method}`;
		const asZero = zeroWithWarning(path);
		const callOf = async (asker: Asker): Promise<FunctionCall> => {
			const own = await asker.client.functions.find(fn.id);
			const absent = isStrict(asker) ? () => undefined : asZero;
			const read = { decode: (bytes: Uint8Array) => argumentsOf(fn, request, { bytes, absent }) };
			const { list, length, buffers } = decode(read, asker.bytes);
			return { fn: own, args: own.read(list, length, buffers) };
		};
		const write = (result: unknown): Uint8Array => writeFields(response, { result }).finish();
		if (isStream(fn))
			calls.stream([path, BYTES, BYTES], async function* (_, asker) {
				for await (const { value, isEnd } of streamFunction(await callOf(asker), asker)) if (!isEnd) yield write(value);
			});
		else calls.value([path, BYTES, BYTES], async (_, asker) => callFunction(await callOf(asker), asker, write));
	}
}

/** Clients that were generated from the definitions of 0.2.0 leave out a number that is 0. */
function zeroWithWarning(path: string): Beside["absent"] {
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

function argumentsOf(
	{ parameters }: OfferedFunction,
	request: MessageType,
	{ bytes, absent }: Pick<Beside, "absent"> & { bytes: Uint8Array },
): SentArguments {
	const buffers: Uint8Array[] = [];
	const list = readFields(request, bytes, { buffers, absent });
	return { list: parameters.rest === undefined ? list : spreadLast(list, buffers), length: bytes.length, buffers };
}

/** The last field has all further arguments. */
function spreadLast(list: readonly unknown[], buffers: readonly Uint8Array[]): unknown[] {
	const rest = list.at(-1);
	return [...list.slice(0, -1), ...((findBuffer(rest, buffers) ?? rest) as Iterable<unknown>)];
}

const describe = (fn: OfferedFunction): generic.OfferedFunction => ({
	id: fn.id,
	type: fn.type,
	documentation: fn.documentation,
	parameters: [...fn.names],
	isStream: isStream(fn),
	schema: jsonSchema(fn.parameters, { isExact: true }) as Record<string, unknown>,
});

function sent({ json, buffers }: generic.Value = { json: "[]", buffers: [] }): SentArguments {
	try {
		return { list: parseJson(json), length: json.length, buffers };
	} catch (cause) {
		throw new SkeinError("SKEIN_GATEWAY_BODY", `the arguments are not valid JSON: ${(cause as Error).message}`, {
			cause,
		});
	}
}

function written(fn: OfferedFunction, value: unknown): generic.Value {
	const buffers: Buffer[] = [];
	return { json: writeJson(value, fn.isPlain, buffers), buffers };
}
