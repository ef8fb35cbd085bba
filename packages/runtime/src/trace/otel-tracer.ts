/** Traces calls through the API of OpenTelemetry, so that the program's own SDK samples and exports the spans. */
import type { CallSpan, CallTracer } from "@skein/kernel";

/** The values of `SpanKind` and `SpanStatusCode` of the API. */
const KIND = { internal: 0, server: 1, client: 2 };
const SPAN_STATUS_ERROR = 2;

export class OtelTracer implements CallTracer {
	readonly #api: OpenTelemetry;
	readonly #tracer: Tracer;

	constructor(api: OpenTelemetry) {
		this.#api = api;
		this.#tracer = api.trace.getTracer("skein");
	}

	current(): Uint8Array | undefined {
		const { context, trace } = this.#api;
		const span = trace.getSpanContext(context.active());
		return span !== undefined && trace.isSpanContextValid(span) ? writeTrace(span) : undefined;
	}

	spawns(id: string, within: Uint8Array): CallSpan {
		const span = this.#start(`spawn ${id}`, KIND.client, this.#contextOf(within), { "skein.function": id });
		const inside = this.#api.trace.setSpan(this.#api.ROOT_CONTEXT, span);
		let waits: Span | undefined = this.#start(`wait ${id}`, KIND.internal, inside, { "skein.function": id });
		const placed = (): void => {
			waits?.end();
			waits = undefined;
		};
		return {
			trace: writeTrace(span.spanContext()),
			entered(node, attempt) {
				placed();
				span.setAttribute("skein.node", node);
				span.setAttribute("skein.attempt", attempt);
			},
			ended(status, error) {
				placed();
				end(span, status, error);
			},
		};
	}

	runs(id: string, node: string, within: Uint8Array): ReturnType<CallTracer["runs"]> {
		const attributes = { "skein.function": id, "skein.node": node };
		const span = this.#start(`run ${id}`, KIND.server, this.#contextOf(within), attributes);
		return { trace: writeTrace(span.spanContext()), ended: (status) => end(span, status) };
	}

	inside<T>(trace: Uint8Array, body: () => T): T {
		return this.#api.context.with(this.#contextOf(trace), body);
	}

	async around<T>(
		{ name, attributes, within }: Parameters<CallTracer["around"]>[0],
		work: () => Promise<T>,
	): Promise<T> {
		const { ROOT_CONTEXT, context, trace } = this.#api;
		const span = this.#tracer.startSpan(
			name,
			{ kind: KIND.client, attributes },
			within ? this.#contextOf(within) : ROOT_CONTEXT,
		);
		try {
			const result = await context.with(trace.setSpan(ROOT_CONTEXT, span), work);
			end(span, "ok");
			return result;
		} catch (error) {
			end(span, "threw", String(error));
			throw error;
		}
	}

	#contextOf(trace: Uint8Array): Context {
		const { ROOT_CONTEXT, trace: spans } = this.#api;
		const span = readTrace(trace, this.#api);
		return span === undefined ? ROOT_CONTEXT : spans.setSpanContext(ROOT_CONTEXT, span);
	}

	#start(name: string, kind: number, within: Context, attributes: Readonly<Record<string, string>>): Span {
		return this.#tracer.startSpan(name, { kind, attributes }, within);
	}
}

function end(span: Span, status: string, error?: string): void {
	span.setAttribute("skein.status", status);
	if (status !== "ok")
		span.setStatus(error === undefined ? { code: SPAN_STATUS_ERROR } : { code: SPAN_STATUS_ERROR, message: error });
	span.end();
}

export interface SpanContext {
	readonly traceId: string;
	readonly spanId: string;
	readonly traceFlags: number;
	readonly isRemote?: boolean;
	readonly traceState?: { serialize(): string };
}

export interface Span {
	spanContext(): SpanContext;
	setAttribute(name: string, value: string | number): unknown;
	setStatus(status: { readonly code: number; readonly message?: string }): unknown;
	end(): void;
}

/** An object of the API whose content does not matter here. */
export type Context = object;

export interface Tracer {
	startSpan(
		name: string,
		options: { readonly kind: number; readonly attributes: Readonly<Record<string, string | number>> },
		context: Context,
	): Span;
}

/**
 * The part of `@opentelemetry/api` with which calls are traced. The user installs that package, so its types cannot be
 * imported here.
 */
export interface OpenTelemetry {
	readonly ROOT_CONTEXT: Context;
	readonly context: { active(): Context; with<T>(context: Context, body: () => T): T };
	readonly trace: {
		getTracer(name: string): Tracer;
		getSpanContext(context: Context): SpanContext | undefined;
		setSpan(context: Context, span: Span): Context;
		setSpanContext(context: Context, span: SpanContext): Context;
		isSpanContextValid(context: SpanContext): boolean;
	};
	createTraceState(text: string): { serialize(): string };
}

const PARENT = /^[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})/;

/**
 * The section of a frame with the span that a call belongs to. It has the `traceparent` of W3C, then a line feed and
 * the `tracestate`.
 */
function writeTrace({ traceId, spanId, traceFlags, traceState }: SpanContext): Uint8Array {
	const parent = `00-${traceId}-${spanId}-${traceFlags.toString(16).padStart(2, "0")}`;
	const state = traceState?.serialize() ?? "";
	return Buffer.from(state === "" ? parent : `${parent}\n${state}`);
}

/** Undefined if another node has written anything else there. The call is then not traced. */
function readTrace(trace: Uint8Array, api: OpenTelemetry): SpanContext | undefined {
	const [parent = "", state] = Buffer.from(trace).toString("latin1").split("\n", 2);
	const [, traceId, spanId, flags] = PARENT.exec(parent) ?? [];
	if (traceId === undefined || spanId === undefined || flags === undefined) return undefined;
	const ids = { traceId, spanId, traceFlags: Number.parseInt(flags, 16), isRemote: true };
	const context = state === undefined ? ids : { ...ids, traceState: api.createTraceState(state) };
	return api.trace.isSpanContextValid(context) ? context : undefined;
}
