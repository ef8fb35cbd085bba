/** Creates a span for each traced call that this node runs. The spans of the task belong to it. */
import {
	callTracing,
	type Frame,
	FrameKind,
	findSection,
	frameKind,
	frameSections,
	isSuspension,
	SectionTag,
} from "@skein/kernel";
import type { AdmittedCall, Node } from "@skein/node";

/** Does nothing if nobody traces. @param functionOf returns the id of the function that a call names */
export function traceRuns(node: Node, functionOf: (target: number) => string | undefined): void {
	const { tracer } = callTracing;
	if (tracer === undefined) return;
	const submit = node.submit.bind(node);
	node.submit = (call, frame) => {
		const within = findTrace(frame);
		if (within === undefined) return submit(call, frame);
		const span = tracer.runs(functionOf(call.target) ?? "?", node.description.name, within);
		// The trace can be replaced in the frame, because both have the same length. Only the id of the span
		// differs.
		if (span.trace.length === within.length) within.set(span.trace);
		onEnd(call, (status) => span.ended(status));
		const refusal = submit(call, frame);
		if (refusal !== undefined) span.ended("refused");
		return refusal;
	};
}

/** Returns the trace as a part of the frame's memory. Undefined if the call is not traced. */
export function findTrace({ bytes, view, start }: Frame): Uint8Array | undefined {
	return frameSections(view, start) === 0 ? undefined : findSection(bytes, view, start, SectionTag.traceContext);
}

function onEnd(call: AdmittedCall, listener: (status: string) => void): void {
	const onReply = call.onReply.bind(call);
	call.onReply = (reply) => {
		const kind = frameKind(reply.view, reply.start);
		listener(
			kind === FrameKind.ok || isSuspension(reply)
				? "ok"
				: kind === FrameKind.threw
					? "threw"
					: kind === FrameKind.lost
						? "lost"
						: "cancelled",
		);
		onReply(reply);
	};
}
