/** Reports peers that were not trusted, to the owner of the listener and, once for each reason, on the error output. */

import type { TLSSocket } from "node:tls";
import { type ErrorCode, FrameKind, SkeinError } from "@skein/kernel";
import { encodeFrame } from "../frame/frame-writer.js";
import { REFUSED_BY_PEER } from "../handshake/handshake.js";
import { MAGIC, PROTOCOL_VERSION } from "../handshake/preamble.js";
import { encodeReject } from "../message/hello-message.js";
import type { TransportObserver } from "../transport-options.js";

export class Refusals {
	readonly #observer: TransportObserver | undefined;
	/** The reasons that were already printed. A peer that dials again and again is reported only once. */
	readonly #warned = new Set<string>();

	constructor(observer: TransportObserver | undefined) {
		this.#observer = observer;
	}

	/** @param reason what is wrong with the peer */
	report(reason: string, from?: string): void {
		const at = from === undefined ? "" : ` at ${from}`;
		const error = new SkeinError("SKEIN_LINK_HANDSHAKE", `a peer${at} was refused: ${reason}`);
		this.#observer?.onRefused?.(error);
		this.warn(reason, error.message);
	}

	/** Prints the message on the error output, unless the reason was already printed. */
	warn(reason: string, message: string, code: ErrorCode = "SKEIN_LINK_HANDSHAKE"): void {
		if (this.#warned.has(reason)) return;
		this.#warned.add(reason);
		process.emitWarning(message, { type: "SkeinWarning", code });
	}
}

/** The hint for a node that does not encrypt, when a peer hangs up without a reason. */
export const WANTS_TRUST =
	"It may require the `secret` of its cluster, or certificates (`tls`), and this node has neither. It may also be overloaded or stopping";

/**
 * Makes a listener also print on the error output when a handshake failed because only one side encrypts, or because
 * one side does not trust the other.
 */
export function reportDistrust(observer: TransportObserver | undefined): TransportObserver {
	const refusals = new Refusals(undefined);
	const onWrite = observer?.onWrite?.bind(observer);
	const onRead = observer?.onRead?.bind(observer);
	return {
		...(onWrite && { onWrite }),
		...(onRead && { onRead }),
		onRefused(error) {
			observer?.onRefused?.(error);
			const { seen } = error.details as { seen?: string };
			if (error.message.startsWith(REFUSED_BY_PEER)) refusals.report(error.message);
			else if (seen?.includes("a TLS client")) {
				refusals.report(
					"it uses TLS, but this node has no `secret` and no certificates (`tls`). Configure both nodes the same way",
				);
			}
		},
	};
}

/** The milliseconds that the peer has to read it. */
const LINGER_MS = 1_000;

/** Sends an untrusted peer the reason, in the same form as a refused handshake. */
export function turnAway(socket: TLSSocket, messageForPeer: string): void {
	socket.on("error", () => undefined);
	socket.setTimeout(LINGER_MS, () => socket.destroy());
	// What the peer has sent must be read and dropped. Otherwise the kernel would close the connection without sending
	// the reason.
	socket.resume();
	socket.end(encodeFrame(FrameKind.reject, MAGIC, encodeReject(messageForPeer, PROTOCOL_VERSION)));
}
