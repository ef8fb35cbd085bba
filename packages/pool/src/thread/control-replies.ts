/** A thread's replies to the requests of its node that are not calls. */
import { FrameKind, SkeinError } from "@skein/kernel";
import { encodeJsonFrame, type MemoryRequest, type PreloadReply } from "../channel-messages.js";
import type { FrameSender } from "../frame-sender.js";
import type { FunctionLoader } from "./function-loader.js";
import type { Tasks } from "./tasks.js";

interface Thread {
	readonly loader: FunctionLoader;
	readonly sender: FrameSender;
	readonly tasks: Tasks;
}

export function reportPreload({ loader, sender }: Thread, preload: number): void {
	const fn = loader.get(preload);
	const failure = fn instanceof SkeinError && { failure: { code: fn.code, message: fn.message } };
	sender.send(encodeJsonFrame(FrameKind.control, { preload, ...failure } satisfies PreloadReply));
}

export async function reportMemory({ loader, sender, tasks }: Thread, request: MemoryRequest): Promise<void> {
	const fn = loader.get(request.target);
	const measured = tasks.of(fn === undefined || fn instanceof SkeinError ? "" : fn.id);
	sender.send(encodeJsonFrame(FrameKind.control, await tasks.memory.respond(request, measured)));
	sender.flush();
}
