/**
 * Where the node of an executable listens if no transport is set, so that copies form a cluster with a secret and a seed.
 * Other nodes have no default, because an upgrade must not open a port.
 */
import { createServer } from "node:net";
import type { ResolvedConfig } from "@skein/runtime/config";
import { parseAddress } from "@skein/transport";

const DEFAULT_PORT = 7420;

export async function withDefaultTransport(config: ResolvedConfig, isTaken = isPortTaken): Promise<ResolvedConfig> {
	const { listen, secret, tls, discovery } = config;
	if (listen !== undefined || (secret ?? tls) === undefined) return config;
	if (!discovery.static.every((seed) => seed.startsWith("tcp:"))) return config;
	const seeds = discovery.static.map((seed) => parseAddress(seed, "tcp"));
	const leavesMachine = config.leavesMachine === true || seeds.length === 0;
	const host = leavesMachine ? "0.0.0.0" : seeds[0]!.host;
	// All copies may have the same settings, so this one may be the seed.
	const usual = seeds[0]?.port ?? Number(/:(\d+)$/.exec(discovery.dns?.[0] ?? "")?.[1] ?? DEFAULT_PORT);
	const canJoin = seeds.length > 0 || config.leavesMachine === true;
	const port = canJoin && (await isTaken(host, usual)) ? 0 : usual;
	return { ...config, leavesMachine, listen: `tcp://${host.includes(":") ? `[${host}]` : host}:${port}` };
}

/** The node reports any other error when it listens. */
const isPortTaken = (host: string, port: number): Promise<boolean> =>
	new Promise((resolve) => {
		const server = createServer((socket) => socket.destroy());
		server.on("error", ({ code }: NodeJS.ErrnoException) => resolve(code === "EADDRINUSE"));
		server.listen(port, host, () => server.close(() => resolve(false)));
	});
