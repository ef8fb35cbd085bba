/** The messages that say why a link ended. */
import { isSkeinError, type LinkLimits, SkeinError } from "@skein/kernel";
import type { CloseMessage } from "../message/control-message.js";

/** The content of a link's last frame, for the peer to read. */
export function describeClose(reason: Error | undefined): CloseMessage {
	if (reason === undefined) return { kind: "close", code: "", reason: "" };
	return { kind: "close", code: isSkeinError(reason) ? reason.code : reason.name, reason: reason.message };
}

/** The error for the peer's last frame. The result is undefined after an orderly close. */
export function readClose(message: CloseMessage, peer: string): SkeinError | undefined {
	if (message.code === "") return undefined;
	const { code, reason } = message;
	return new SkeinError("SKEIN_LINK_CLOSED", `node "${peer}" closed the link: ${reason} (${code})`, {
		details: { peer, code, reason },
	});
}

export const createLostError = (peer: string, cause?: Error): SkeinError =>
	new SkeinError("SKEIN_LINK_CLOSED", `the connection to node "${peer}" was lost unexpectedly`, {
		cause,
		details: { peer },
	});

/** @param busy true if the peer is busy, and has been for longer than allowed */
export function createSilenceError(peer: string, limits: LinkLimits, busy: boolean): SkeinError {
	const message = busy
		? `node "${peer}" sends heartbeats, but its event loop has been blocked for ${limits.busyTimeout} ms`
		: `node "${peer}" sent nothing for ${limits.idleTimeout} ms`;
	return new SkeinError("SKEIN_LINK_TIMEOUT", message, { details: { peer, busy } });
}

export const createSlowFrameError = (peer: string, milliseconds: number): SkeinError =>
	new SkeinError("SKEIN_LINK_TIMEOUT", `node "${peer}" stalled in the middle of a frame for ${milliseconds} ms`, {
		details: { peer },
	});

export const createUnwrittenError = (peer: string, bytes: number): SkeinError =>
	new SkeinError("SKEIN_LINK_TIMEOUT", `node "${peer}" did not read the last ${bytes} bytes of a closing link`, {
		details: { peer, bytes },
	});
