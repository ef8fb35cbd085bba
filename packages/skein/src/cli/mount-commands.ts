/** `skein mount` and `skein warm` bring a directory of a node to this machine: as a mount, or into the cache of mounts. */
import { setFlagsFromString } from "node:v8";
import { followGlobalAgent, type Mount, type MountOptions, mount, type WarmProgress, warmCache } from "@skein/files";
import { askCluster, JOIN_FLAGS } from "./ask-cluster.js";
import {
	CACHE_FLAGS,
	cacheOptions,
	MANIFEST_FLAGS,
	manifestOptions,
	RECOVERY_FLAGS,
	STORE_FLAGS,
	storeOptions,
	withFiles,
} from "./file-flags.js";
import { MountStop } from "./mount-stop.js";
import { parseFlags, UsageError } from "./parse-flags.js";
import { print } from "./terminal.js";

const MOUNT_FLAGS = {
	...JOIN_FLAGS,
	timeout: { type: "string", help: "fail a read after this long without data; default 30s" },
	...CACHE_FLAGS,
	...MANIFEST_FLAGS,
	...STORE_FLAGS,
	write: { type: "boolean", help: "allow writes; each file is stored when it is closed" },
	...RECOVERY_FLAGS,
	links: { type: "boolean", help: "show symbolic links as links instead of following them; implied by --write" },
	health: { type: "string", help: "address for /health, /ready and /metrics, such as 0.0.0.0:7401" },
	"allow-others": { type: "boolean", help: "allow other users of this machine to read" },
} as const;

const MOUNT_USAGE = "usage: skein mount skein://node/directory [copy ...] /mnt/directory [options]";

/** `skein mount` shows a directory of a node as a directory of this machine, until the command is asked to stop. */
export async function mountCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, MOUNT_FLAGS, MOUNT_USAGE);
	const addresses = positionals.slice(0, -1);
	const directory = positionals.at(-1);
	if (directory === undefined || addresses.length === 0)
		throw new UsageError(
			`${directory === undefined ? "missing directory" : "expected a directory and a mount point"}\n${MOUNT_USAGE}`,
		);
	const stop = new MountStop();
	const options: MountOptions = {
		...cacheOptions(flags),
		...manifestOptions(flags),
		...storeOptions(flags),
		write: flags.write === true,
		...(typeof flags.recovery === "string" && { recovery: flags.recovery }),
		isForOthers: true,
		onUnstored: stop.onUnstored,
		links: flags.links === true,
		allowOthers: flags["allow-others"] === true,
	};
	followGlobalAgent();
	await askCluster(flags, ({ runtime }) =>
		runtime.run(async () => {
			let view: Mount | undefined;
			const findProblem = () => (view === undefined ? "The directory is not mounted yet." : view.metrics().trouble);
			const health =
				typeof flags.health === "string"
					? await (await import("@skein/telemetry")).serveHealth(runtime, flags.health, findProblem)
					: undefined;
			try {
				await using mounted = await mount(addresses, directory, options);
				view = mounted;
				// The heap is small and blocks count against its limit, so V8 would run a full collection for each 16 MiB
				// that is read. A changed flag invalidates Node's code cache, so it is set after the start.
				setFlagsFromString("--heap-growing-percent=300");
				print(`${addresses[0]} is at ${mounted.folder}${health ? `\nhealth: ${health.origin}` : ""}`);
				await Promise.race([stop.requested(), mounted.ended]);
			} finally {
				await health?.close();
			}
		}),
	);
	return stop.finish();
}

const WARM_FLAGS = {
	...JOIN_FLAGS,
	...CACHE_FLAGS,
	...MANIFEST_FLAGS,
	...STORE_FLAGS,
} as const;

const WARM_USAGE = "usage: skein warm skein://node/directory[/path] [copy ...] [options]";

/** `skein warm` copies files of a node into the cache that mounts use. */
export async function warmCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, WARM_FLAGS, WARM_USAGE);
	if (positionals.length === 0) throw new UsageError(`missing directory\n${WARM_USAGE}`);
	const options = {
		...cacheOptions(flags),
		...manifestOptions(flags),
		...storeOptions(flags),
		...(process.stderr.isTTY ? { onProgress: draw } : {}),
	};
	const { files, total } = await withFiles(flags, [...positionals, options.manifest ?? []].flat(), () =>
		warmCache(positionals, options),
	);
	if (process.stderr.isTTY) process.stderr.write("\r\x1b[K");
	print(`${files} files (${amountOf(total)}) are cached in ${options.cache}`);
	return 0;
}

const BAR_WIDTH = 30;

function draw({ done, total }: WarmProgress): void {
	const part = done / total;
	const bar = "█".repeat(Math.round(part * BAR_WIDTH)).padEnd(BAR_WIDTH, "░");
	process.stderr.write(`\r${bar} ${Math.floor(part * 100)} % of ${amountOf(total)}\x1b[K`);
}

function amountOf(bytes: number): string {
	const step = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
	return `${(bytes / 1024 ** step).toFixed(step === 0 ? 0 : 1)} ${["bytes", "KiB", "MiB", "GiB", "TiB"][step]}`;
}
