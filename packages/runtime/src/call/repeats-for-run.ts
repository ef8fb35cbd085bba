/** Says which calls of a durable run the dispatcher repeats after they have stopped at the signal of a shutdown. */
import { type Frame, findSection, SectionTag } from "@skein/kernel";
import type { OutgoingCall } from "./outgoing-call.js";

/** The caller of a stream or a chunk may have got a part of its outcome, and a member of a gang needs the others. */
export function repeatsForRun({ extras, plan }: OutgoingCall, frame: Frame | undefined): boolean {
	if (!extras.isForRun || extras.detached || plan.gang || frame === undefined) return false;
	const { bytes, view, start } = frame;
	return [SectionTag.streams, SectionTag.chunk].every((tag) => findSection(bytes, view, start, tag) === undefined);
}
