/**
 * Opens a new link over TCP, from the dial to the hello of the other side, and closes it. Both sides are in this
 * process. Option: `trust`.
 */
import { createTrust, defaultLinkLimits, PROTOCOL_VERSION } from "@skein/transport";
import { createTcpTransport } from "@skein/transport-tcp";
import type { Caller, ContestantOptions } from "../harness/contestant.js";
import { createTrustSettings } from "./trust-settings.js";

export async function open({ trust }: ContestantOptions): Promise<Caller> {
	const { secret, tls, close } = await createTrustSettings(trust);
	const settings = { tls, ...(secret && { secret: { secret, cluster: "skein" } }) };
	const [near, far] = [settings, settings].map((one) => createTcpTransport({ trust: createTrust(one) }));
	const listener = await far!.listen("tcp://127.0.0.1:0", setupOf("far"), () => {});
	const setup = setupOf("near");
	const dialAndClose = async (): Promise<string> => {
		const link = await near!.dial(listener.address, setup);
		await link.close();
		return link.peer.node.name;
	};
	return {
		kind: "calls",
		call: dialAndClose,
		accepts: (response) => response === "far",
		async close() {
			await listener.close();
			close();
		},
	};
}

function setupOf(name: string) {
	const node = { name, labels: {}, taints: [], capacity: {}, threads: 1 };
	const state = { free: {}, running: 0, draining: false };
	const { maxFrame } = defaultLinkLimits;
	const hello = { protocol: PROTOCOL_VERSION, features: [], node, state, instance: name, functions: [], maxFrame };
	return { limits: { ...defaultLinkLimits, handshakesPerSecond: 100_000 }, hello: () => ({ ...hello, address: "" }) };
}
