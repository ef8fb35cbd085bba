/** The stream of a run for `skein/client`. It ends normally only if the run has completed. */
import { toWire } from "@skein/client/protocol";
import { errorMessage, SkeinError } from "@skein/kernel";
import type { RunGrant } from "../sessions.js";

/** Yields the items as `toWire` returns them. @throws SKEIN_GATEWAY_RUN, SKEIN_CODEC_UNSENDABLE */
export async function* readRun(run: RunGrant, from: number, signal: AbortSignal): AsyncGenerator<unknown, void> {
	const items = run.stream(from, signal);
	let next = await items.next();
	for (; next.done !== true; next = await items.next()) {
		const item = next.value;
		try {
			yield toWire(item);
		} catch (cause) {
			const message = `item ${item.offset} of the run: ${errorMessage(cause)}, or skip it with { from: ${item.offset + 1} }`;
			throw new SkeinError("SKEIN_CODEC_UNSENDABLE", message, { cause });
		}
	}
	const status = next.value;
	if (status !== "completed")
		throw new SkeinError("SKEIN_GATEWAY_RUN", `the stream is incomplete, because the run has the status "${status}"`);
}
