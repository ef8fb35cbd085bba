/** Bounds the shutdown of a server, which a client that neither sends nor reads would hold up forever. */
import { realClock } from "@skein/kernel";

/** How long clients have to read their responses after the grace period of the calls. */
const FLUSH_TIMEOUT_MS = 5_000;

/** Waits until a server has closed, and calls `disconnect` if its clients take too long. */
export async function closeServer(closed: Promise<unknown>, graceMs: number, disconnect: () => void): Promise<void> {
	const timer = realClock.schedule(graceMs + FLUSH_TIMEOUT_MS, () => {
		process.emitWarning("the gateway closes connections that are still open after its grace period", "SkeinWarning");
		disconnect();
	});
	await closed.finally(() => timer.cancel());
}
