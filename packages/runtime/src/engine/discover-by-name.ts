/**
 * Discovers nodes by a DNS name, and refreshes it periodically. In Kubernetes, for example, the name of a headless service has the
 * addresses of all running instances. Not every address has to be a node. This is only known after dialling.
 */
import { isIPv6 } from "node:net";
import type { Clock, Discovery } from "@skein/kernel";

/** The interval between two DNS queries. */
const REFRESH_INTERVAL_MS = 30_000;

/** A DNS resolver. Each function rejects if there is no response. */
export interface Names {
	/** Resolves with the addresses of a host. */
	hosts(name: string): Promise<readonly string[]>;
	/** Resolves with the hosts and ports of a service. */
	services(name: string): Promise<readonly { readonly name: string; readonly port: number }[]>;
}

const machineNames: Names = {
	hosts: async (name) =>
		(await process.getBuiltinModule("node:dns/promises").lookup(name, { all: true })).map(({ address }) => address),
	services: (name) => process.getBuiltinModule("node:dns/promises").resolveSrv(name),
};

/** @param name `host:port` for the addresses of a host, or a name without a port for its SRV records */
export async function discoverByName(
	name: string,
	{ own, onFound }: Discovery,
	clock: Clock,
	names: Names = machineNames,
): Promise<() => void> {
	const refresh = async (): Promise<void> => {
		for (const address of await findAddresses(name, names)) if (address !== own) onFound(address);
	};
	let isOver = false;
	let timer = clock.schedule(REFRESH_INTERVAL_MS, scheduleRefresh);
	/** If there is no response, the nodes that were found before stay known. */
	function scheduleRefresh(): void {
		void refresh()
			.catch(() => undefined)
			.then(() => {
				if (!isOver) timer = clock.schedule(REFRESH_INTERVAL_MS, scheduleRefresh);
			});
	}
	try {
		await refresh();
	} catch (error) {
		timer.cancel();
		throw error;
	}
	return () => {
		isOver = true;
		timer.cancel();
	};
}

async function findAddresses(name: string, names: Names): Promise<string[]> {
	const [, host, port] = /^(.*):(\d+)$/.exec(name) ?? [];
	if (host === undefined) {
		const services = await names.services(name);
		return services.map((service) => `tcp://${service.name}:${service.port}`);
	}
	return (await names.hosts(host)).map((address) => `tcp://${isIPv6(address) ? `[${address}]` : address}:${port}`);
}
