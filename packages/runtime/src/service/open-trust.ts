/** Gives a capability that has its own connections the same encryption as links between nodes. */
import type { SharedSecret, Trust } from "@skein/transport";

/** The result is ready for use. Its ends must call `identify`, because only that refuses a peer without the secret. */
export async function openTrust(secret: SharedSecret): Promise<Trust> {
	// This is loaded only when it is needed, because threads import this module, too.
	const { createTrust } = await import("./load-trust.js");
	const trust = createTrust({ secret })!;
	await trust.ready();
	return trust;
}
