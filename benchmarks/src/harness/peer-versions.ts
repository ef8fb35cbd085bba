/** Returns the installed versions of the peers. */
import { readFileSync } from "node:fs";

const packages = [
	"piscina",
	"workerpool",
	"msgpackr",
	"moleculer",
	"@grpc/grpc-js",
	"@nats-io/transport-node",
] as const;

export function peerVersions(): Record<string, string> {
	return Object.fromEntries(packages.map((name) => [name, versionOf(name)]));
}

export function versionOf(name: string): string {
	const entry = new URL(import.meta.resolve(name));
	for (let directory = new URL("./", entry); ; directory = new URL("../", directory)) {
		try {
			const manifest = JSON.parse(readFileSync(new URL("package.json", directory), "utf8"));
			if (manifest.name === name) return manifest.version;
		} catch {
			if (directory.pathname === "/") return "unknown";
		}
	}
}
