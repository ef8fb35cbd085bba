/** Notifies the thread of a call that its result is to stay on this node. */
import { AbortMode, bareFrame, FrameKind } from "@skein/kernel";
import type { AdmittedCall, Node } from "@skein/node";

/** The pool notifies a call that no thread has yet. Services have no threads: their results always go to the caller. */
export function keepResult(node: Pick<Node, "stream">, call: AdmittedCall): void {
	if (call.isServed) return;
	call.isKept = true;
	node.stream(call, bareFrame(FrameKind.abort, call.id, AbortMode.keep));
}
