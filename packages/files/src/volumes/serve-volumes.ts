/** Serves mounts to Docker or Kubernetes, on a socket that only this user can access. */
import { AsyncResource } from "node:async_hooks";
import { once } from "node:events";
import { lstat, mkdir, rm } from "node:fs/promises";
import { connect } from "node:net";
import { dirname, resolve } from "node:path";
import { promisify } from "node:util";
import { SkeinError } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { Recovery } from "../mount/recovery.js";
import { type OpenOptions, readSettings } from "../read/read-settings.js";
import { createCsiDriver } from "./csi-driver.js";
import { createDockerPlugin } from "./docker-plugin.js";
import { VolumeMounts } from "./volume-mounts.js";

export interface ServeVolumesOptions {
	readonly kind: "docker" | "csi";
	readonly socket: string;
	/** Where the Docker plugin persists its volumes. */
	readonly folder: string;
	/** The version that the CSI driver reports. */
	readonly version: string;
	/** The cache and other options that apply to all volumes. */
	readonly reading: OpenOptions;
	/** The directory for files that could not be stored. */
	readonly recovery?: string;
	/** Called for each mount that ends with files that are not stored. */
	readonly onUnstored: () => void;
}

/** Calls to nodes use the runtime that is current now. */
export async function serveVolumes({
	kind,
	folder,
	version,
	reading,
	recovery,
	onUnstored,
	...options
}: ServeVolumesOptions): Promise<AsyncDisposable> {
	const socket = resolve(options.socket);
	await readSettings(reading);
	const mounts = new VolumeMounts({ ...reading, onUnstored, ...(recovery !== undefined && { recovery }) });
	mounts.open = AsyncResource.bind(mounts.open.bind(mounts));
	await removeStaleSocket(socket);
	// What a killed process has left is named now, because its volumes may never be mounted again.
	const earlier = new Recovery({ folder: recovery, log: console.error });
	await earlier.open();
	earlier.close();
	// Anyone with access to the socket can mount at any path.
	const mask = process.umask(0o077);
	try {
		const stop = await (kind === "docker"
			? serveDocker(mounts, socket, resolve(folder))
			: serveCsi(mounts, socket, version));
		return { [Symbol.asyncDispose]: () => mounts.closeAll().finally(stop) };
	} finally {
		process.umask(mask);
	}
}

async function serveDocker(mounts: VolumeMounts, socket: string, directory: string): Promise<() => void> {
	const server = createDockerPlugin(mounts, directory).listen(socket);
	await once(server, "listening");
	return () => server.close().closeAllConnections();
}

async function serveCsi(mounts: VolumeMounts, socket: string, version: string): Promise<() => void> {
	const grpc = await import("@grpc/grpc-js").catch((cause: NodeJS.ErrnoException) => {
		if (cause.code !== "ERR_MODULE_NOT_FOUND") throw cause;
		throw new SkeinError("SKEIN_CONFIG_INVALID", "the CSI driver needs a package: `npm install @grpc/grpc-js`", {
			cause,
		});
	});
	const server = createCsiDriver(grpc, mounts, version);
	await promisify(server.bindAsync.bind(server))(`unix:${socket}`, grpc.ServerCredentials.createInsecure());
	return () => server.forceShutdown();
}

/** A killed process leaves its socket file behind. */
async function removeStaleSocket(path: string): Promise<void> {
	await mkdir(dirname(path), { recursive: true });
	const found = await lstat(path).catch(() => undefined);
	if (found === undefined) return;
	if (!found.isSocket()) throw fileError("EEXIST", `${path} exists and is not a socket`);
	const probe = connect(path);
	const isServed = await once(probe, "connect").then(
		() => true,
		() => false,
	);
	probe.destroy();
	if (isServed) throw fileError("EEXIST", `another program is listening on ${path}`);
	await rm(path);
}
