/** The stream of a run for `skein/client`. It ends normally only if the run has completed. */
import { toWire } from "@skein/client/protocol";
import { errorMessage, SkeinError } from "@skein/kernel";
import type { RunItem } from "../backend.js";
import type { RunGrant } from "../sessions.js";

/** @throws SKEIN_GATEWAY_RUN, SKEIN_CODEC_UNSENDABLE */
export async function* readRun(run: RunGrant, from: number, signal: AbortSignal): AsyncGenerator<RunItem, void> {
	for await (const item of run.stream(from, signal)) {
		try {
			toWire(item.value);
		} catch (cause) {
			const message = `item ${item.offset} of the run: ${errorMessage(cause)}, or skip it with { from: ${item.offset + 1} }`;
			throw new SkeinError("SKEIN_CODEC_UNSENDABLE", message, { cause });
		}
		yield item;
	}
	const status = await run.status();
	if (status !== "completed")
		throw new SkeinError("SKEIN_GATEWAY_RUN", `the stream is incomplete, because the run has the status "${status}"`);
}
