/**
 * Creates a Moleculer node with its TCP transporter, without logger, metrics, internal services or UDP discovery. The
 * two nodes know each other's address from the beginning.
 */
import { ServiceBroker } from "moleculer";

export const nodes = ["client", "server"] as const;

/** @param ports the ports of the nodes on the loopback address, in the order of `nodes` */
export function createBroker(nodeID: (typeof nodes)[number], ports: readonly number[]): ServiceBroker {
	const urls = nodes.map((name, index) => `127.0.0.1:${ports[index]}/${name}`);
	return new ServiceBroker({
		nodeID,
		logger: false,
		internalServices: false,
		transporter: { type: "TCP", options: { udpDiscovery: false, useHostname: false, urls: urls.join(",") } },
	});
}
