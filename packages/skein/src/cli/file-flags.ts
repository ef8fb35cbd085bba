/** What several commands for files have in common: their flags, and how they reach the files. */
import { followGlobalAgent, type OpenOptions } from "@skein/files";
import { loadConfig } from "@skein/runtime/config";
import { askCluster } from "./ask-cluster.js";
import type { FlagValues } from "./parse-flags.js";

/** Joins the cluster only if an address may need it. The configuration is read in any case, because it may set variables. */
export async function withFiles<T>(
	flags: FlagValues,
	addresses: readonly string[],
	work: () => Promise<T>,
): Promise<T> {
	followGlobalAgent();
	if (!addresses.every((address) => /^(?:https?|s3|file):/i.test(address)))
		return askCluster(flags, ({ runtime }) => runtime.run(work));
	await loadConfig({ file: flags.config as string | undefined });
	return work();
}

export const MANIFEST_FLAGS = {
	manifest: {
		type: "string",
		help: "address of the directory's manifest; files are verified against it, and may come from several copies",
	},
	signer: { type: "string", help: "public key or certificate file of the manifest's required signer" },
} as const;

interface ManifestOptions {
	readonly manifest?: string;
	readonly signer?: string;
}

export function manifestOptions({ manifest, signer }: Readonly<Record<string, unknown>>): ManifestOptions {
	return {
		...(typeof manifest === "string" ? { manifest } : {}),
		...(typeof signer === "string" ? { signer } : {}),
	};
}

export const STORE_FLAGS = {
	at: { type: "string", help: "read a store as of this time: 2026-12-01, or 2026-12-01T08:30Z" },
	restore: { type: "boolean", help: "restore files from archival storage; this costs money and takes hours" },
} as const;

export const storeOptions = ({
	at,
	restore,
}: Readonly<Record<string, unknown>>): { at?: string; restore: boolean } => ({
	...(typeof at === "string" ? { at } : {}),
	restore: restore === true,
});

export const RECOVERY_FLAGS = {
	recovery: {
		type: "string",
		help: "directory for working copies and unstored files; default ~/.local/state/skein/recovery",
	},
} as const;

export const CACHE_FLAGS = {
	cache: { type: "string", help: "cache directory; default ~/.cache/skein" },
	limit: { type: "string", help: "cache size; default 10Gi" },
	share: { type: "string", help: "maximum bytes that this address adds to the cache; default: the cache size" },
	"cache-key": { type: "string", help: "file with a secret that encrypts the cache" },
	bandwidth: { type: "string", help: "maximum bytes fetched per second; default: no limit" },
} as const;

export function cacheOptions(flags: Readonly<Record<string, unknown>>): OpenOptions & { readonly cache: string } {
	const { cache = "~/.cache/skein", limit, share, "cache-key": cacheKey, bandwidth, timeout } = flags;
	const given = Object.entries({ limit, share, cacheKey, bandwidth, timeout }).filter(
		([, value]) => value !== undefined,
	);
	return { ...Object.fromEntries(given), cache: String(cache) };
}
