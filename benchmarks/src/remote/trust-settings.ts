/** Returns settings that encrypt links: a secret, or certificates that are created for the run. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const CLI = fileURLToPath(new URL("../bin/skein.js", import.meta.resolve("skein")));

export interface BenchmarkTrust {
	readonly secret?: string;
	readonly tls?: { readonly ca: string; readonly cert: string; readonly key: string };
	/** Deletes the files. */
	close(): void;
}

export async function createTrustSettings(trust: unknown): Promise<BenchmarkTrust> {
	if (trust === "secret") return { secret: "the secret of the benchmarks", close() {} };
	if (trust !== "certificates") return { close() {} };
	const directory = mkdtempSync(join(tmpdir(), "skein-bench-tls-"));
	for (const args of [["init"], ["issue", "node"]])
		await promisify(execFile)(process.execPath, [CLI, "certs", ...args, "--out", directory]);
	const tls = { ca: join(directory, "ca.pem"), cert: join(directory, "node.pem"), key: join(directory, "node.key") };
	return { tls, close: () => rmSync(directory, { recursive: true }) };
}
