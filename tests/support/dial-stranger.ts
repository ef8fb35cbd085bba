/** A peer of a node that sends what the test wants. It has made a handshake, but is not a runtime. */
import type { Link } from "@skein/kernel";
import { learnFunction } from "@skein/registry";
import { defaultLinkLimits, PROTOCOL_VERSION } from "@skein/transport";
import { createUnixTransport } from "@skein/transport-unix";

let strangers = 0;

/** @param onFrames the same as in the handlers of a link */
export async function dialStranger(
	address: string,
	onFrames: (bytes: Uint8Array, start: number, end: number) => void = () => undefined,
): Promise<Link> {
	strangers += 1;
	const description = { name: `stranger-${strangers}`, labels: {}, taints: [], capacity: {}, threads: 0 };
	const state = { free: {}, running: 0, draining: false };
	const hello = { protocol: PROTOCOL_VERSION, features: [], node: description, state, instance: `${strangers}` };
	const { maxFrame } = defaultLinkLimits;
	const link = await createUnixTransport().dial(address, {
		limits: defaultLinkLimits,
		hello: () => ({ ...hello, functions: [], maxFrame, address: "" }),
	});
	link.attach({ onFrames, onControl() {}, onAllSent() {} });
	return link;
}

/** Returns what a peer spawns that knows only the id of a function. */
export function functionWithId(id: string): (...args: unknown[]) => unknown {
	return learnFunction({ id }).fn as (...args: unknown[]) => unknown;
}
