// Tests the nodes that represent processes in other languages. The test plays those processes.
import { nextTurn } from "@skein/kernel";
import { realmFunctions } from "@skein/registry";
import { Runtime } from "@skein/runtime";
import { resolveConfig } from "@skein/runtime/config";
import { expect, it, onTestFinished } from "vitest";
import { ServeFunctionsRequest, type ServeFunctionsResponse } from "../src/generated/skein/gateway/v1/gateway.js";
import type { GrpcCalls } from "../src/grpc/grpc-calls.js";
import { problemOf } from "../src/http/problems.js";
import { ONE_CALL, PYTHON_TAINT, pythonFunction } from "../src/python/python-function.js";
import { serveFunctions } from "../src/python/serve-functions.js";

/** The function exists once a process has connected. */
const work = <F = () => unknown>(): F => realmFunctions.findById("served/work")!.fn as F;
const EMPTY = ServeFunctionsRequest.decode(new Uint8Array());

type Respond = (message: ServeFunctionsResponse) => Partial<ServeFunctionsRequest> | undefined;

async function startGateway() {
	const config = { ...resolveConfig({ pool: { threads: 0 } }, "the test"), listen: "memory://" };
	const runtime = new Runtime(config);
	await runtime.ready;
	let open: Parameters<GrpcCalls["duplex"]>[1];
	const calls = { duplex: (_: unknown, given: typeof open) => (open = given) } as unknown as GrpcCalls;
	const serving = serveFunctions(calls, "", { config, runtime, settings: { maxBody: 1 }, findMemory: () => undefined });
	onTestFinished(() => serving.close(0).then(() => runtime.shutdown()));
	const handlers: ReturnType<typeof open>[] = [];
	/** Resolves when the gateway has accepted the process. */
	function connect(respond: Respond, id = "served/work"): Promise<void> {
		const send = (message: unknown): void => {
			const { call } = message as ServeFunctionsResponse;
			const response = respond(message as ServeFunctionsResponse);
			if (response !== undefined) void handler.receive({ ...EMPTY, ...response, call });
		};
		const handler = open({ send, end() {} }, { mayServe: () => true } as never, "");
		handlers.push(handler);
		const process = JSON.stringify({ functions: [id], calls: 1, node: {} });
		return handler.receive({ ...EMPTY, process });
	}
	const placer = runtime.place().withTolerations([PYTHON_TAINT]).withResources(ONE_CALL);
	return { placer, serving, connect, handlers };
}

it("a stream that was called for a single value is aborted in its process", async () => {
	const { placer, connect } = await startGateway();
	let wasAborted = false;
	await connect(({ function: id, isAborted }) => {
		wasAborted ||= isAborted;
		return id === "" ? undefined : { isItem: true };
	});
	await expect(placer.spawnFn(work())).rejects.toMatchObject({ code: "SKEIN_CODEC_UNSENDABLE" });
	expect(wasAborted).toBe(true);
});

it.each([
	["CancelledError", false, "SKEIN_TASK_LOST"],
	["CancelledError", true, "SKEIN_TASK_LOST"],
	["ValueError", false, "ValueError"],
])("a call that raises %s at the signal of a shutdown (stream: %s) fails with %s", async (name, isStream, expected) => {
	const { placer, serving, connect } = await startGateway();
	await connect(({ function: id, isAborted }) => {
		if (isAborted) return { error: JSON.stringify({ name, message: "" }) };
		if (id === "") return undefined;
		queueMicrotask(() => void serving.close(20));
		return isStream ? { isItem: true } : undefined;
	});
	const call = isStream ? placer.spawnStream(work<() => AsyncIterable<unknown>>()).next() : placer.spawnFn(work());
	await expect(call).rejects.toMatchObject({ [expected === name ? "name" : "code"]: expected });
});

it.each([false, true])(
	"a call is lost at once if its process dies during the grace period (stream: %s)",
	async (isStream) => {
		const { placer, serving, connect, handlers } = await startGateway();
		let closing: Promise<void> | undefined;
		await connect(({ function: id }) => {
			if (id === "") return undefined;
			closing = serving.close("1h");
			nextTurn(() => void handlers[0]!.close());
			return isStream ? { isItem: true } : undefined;
		});
		const call = isStream ? placer.spawnStream(work<() => AsyncIterable<unknown>>()).next() : placer.spawnFn(work());
		await expect(call).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
		await closing;
	},
);

it("a process that connects while the gateway closes is refused, and may try again", async () => {
	const { serving, connect } = await startGateway();
	const closing = serving.close(0);
	await expect(connect(() => undefined).catch(problemOf)).resolves.toMatchObject({ status: 503 });
	await closing;
});

/** Starts a gateway with a process that serves this function, and records the timeouts of its calls. */
async function serveAndRecord(served: string) {
	const { placer, connect } = await startGateway();
	const timeouts: number[] = [];
	await connect(({ function: id, timeout }) => {
		if (id === "") return undefined;
		timeouts.push(timeout);
		return {};
	}, served);
	return { placer, timeouts };
}

it("runs a function that the gateway's main thread has declared, as its configuration may do", async () => {
	const declared = pythonFunction<() => unknown>("served/declared", { timeout: "50s" });
	const { placer, timeouts } = await serveAndRecord("served/declared");
	expect(await placer.spawnFn(declared)).toBeNull();
	expect(timeouts[0]).toBeGreaterThan(0);
});

it("runs a function that the gateway's main thread declares after its process has connected", async () => {
	const { placer, timeouts } = await serveAndRecord("served/late");
	expect(await placer.spawnFn(pythonFunction<() => unknown>("served/late", { timeout: "50s" }))).toBeNull();
	expect(timeouts[0]).toBeGreaterThan(0);
});
