/**
 * Traces calls if the program uses OpenTelemetry, and passes their traces on. The API is imported from the program's
 * project, and only if an SDK is registered.
 */
import { createRequire } from "node:module";
import { join } from "node:path";
import { type CallSpan, callTracing, encodeSection, mainScript, SectionTag } from "@skein/kernel";
import type { OutgoingCall } from "../call/outgoing-call.js";
import { type OpenTelemetry, OtelTracer } from "./otel-tracer.js";

/** All copies of the API in a thread use this symbol. The property exists once an SDK is registered. */
const REGISTERED = Symbol.for("opentelemetry.js.api.1");

/**
 * Must be called when a runtime is created, and when a thread opens. It works synchronously, because the very first call
 * may have to be traced.
 */
export function openTracing(): void {
	if (callTracing.tracer !== undefined || !(REGISTERED in globalThis)) return;
	const api = findApi([join(process.cwd(), "program.js"), mainScript()]);
	if (api !== undefined) callTracing.tracer = new OtelTracer(api);
	else {
		const message = `calls are not traced: OpenTelemetry is in use, but @opentelemetry/api is not installed in ${process.cwd()}`;
		process.emitWarning(message, { type: "SkeinWarning" });
	}
}

function findApi(files: readonly (string | undefined)[]): OpenTelemetry | undefined {
	for (const file of files) {
		if (file === undefined) continue;
		const load = createRequire(file);
		try {
			return load("@opentelemetry/api") as OpenTelemetry;
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code !== "MODULE_NOT_FOUND") throw error;
		}
	}
	return undefined;
}

/** The trace context of an external request, while calls are made for it. */
export let givenTrace: Uint8Array | undefined;

/** The calls that `spawn` makes before it returns belong to the trace, also in a program without a tracer. */
export function inTrace<T>(trace: Uint8Array | undefined, spawn: () => T): T {
	givenTrace = trace;
	try {
		return spawn();
	} finally {
		givenTrace = undefined;
	}
}

/**
 * Gives a traced call its spans, and its frame the section with the trace.
 * @param within the trace of the task that makes the call. A node that does not trace passes it on
 */
export function traceCall(call: OutgoingCall, within = givenTrace ?? callTracing.tracer?.current()): void {
	if (within !== undefined && isTraced(call))
		call.ownExtras().span = callTracing.tracer?.spawns(call.entry.id, within) ?? passedOn(within);
}

export const isTraced = ({ entry: { service } }: OutgoingCall): boolean =>
	service === undefined || callTracing.untraced?.has(service) !== true;

const passedOn = (trace: Uint8Array): CallSpan => ({ trace, entered: () => undefined, ended: () => undefined });

export const traceSection = (trace: Uint8Array): Uint8Array => encodeSection(SectionTag.traceContext, trace);
