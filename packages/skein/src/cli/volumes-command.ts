/** `skein volumes` mounts directories of nodes and stores for containers: as a plugin of Docker, or as a CSI driver. */
import { followGlobalAgent } from "@skein/files";
import { serveVolumes } from "@skein/files/volumes";
import { platform } from "@skein/kernel";
import { serveHealth, version } from "@skein/telemetry";
import { askCluster, JOIN_FLAGS } from "./ask-cluster.js";
import { CACHE_FLAGS, cacheOptions, RECOVERY_FLAGS } from "./file-flags.js";
import { MountStop } from "./mount-stop.js";
import { parseFlags, UsageError } from "./parse-flags.js";
import { stopRequested } from "./stop-requested.js";
import { print } from "./terminal.js";

const SOCKETS = { docker: "/run/docker/plugins/skein.sock", csi: "/csi/csi.sock" } as const;

const FLAGS = {
	...JOIN_FLAGS,
	socket: { type: "string", help: `default ${SOCKETS.docker}, or ${SOCKETS.csi}` },
	folder: { type: "string", help: "where the Docker plugin stores its volumes; default /var/lib/skein/docker" },
	health: { type: "string", help: "address for /health, /ready and /metrics, such as 0.0.0.0:7401" },
	...CACHE_FLAGS,
	...RECOVERY_FLAGS,
} as const;

const USAGE = "usage: skein volumes docker | csi [options]";

export async function volumesCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, FLAGS, USAGE);
	const [kind, ...rest] = positionals;
	if ((kind !== "docker" && kind !== "csi") || rest.length > 0) throw new UsageError(USAGE);
	if (!platform.isLinux) throw new UsageError(`volumes are mounts, which need Linux, and this is ${platform.name}`);
	const socket = String(flags.socket ?? SOCKETS[kind]).replace(/^unix:\/\//, "");
	const folder = String(flags.folder ?? "/var/lib/skein/docker");
	const stop = new MountStop();
	const signalled = stopRequested();
	let isStopping = false;
	followGlobalAgent();
	await askCluster(flags, ({ runtime }) =>
		runtime.run(async () => {
			await using _served = await serveVolumes({
				kind,
				socket,
				folder,
				version: version(),
				onUnstored: () => isStopping && stop.onUnstored(),
				reading: cacheOptions(flags),
				...(typeof flags.recovery === "string" && { recovery: flags.recovery }),
			});
			const health = typeof flags.health === "string" ? await serveHealth(runtime, flags.health) : undefined;
			print(`volumes are served at ${socket}${health ? `\nhealth: ${health.origin}` : ""}`);
			await Promise.race([stop.requested(), signalled]);
			isStopping = true;
			await health?.close();
		}),
	);
	return stop.finish();
}
