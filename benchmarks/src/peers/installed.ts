/**
 * The peers that are not installed with the repository. `npm run bench:peers` runs this file, which installs them into directories
 * of their own. `-- actors` installs only XState and nact, and `-- queues` only DBOS and Graphile Worker. Temporal needs `micromamba`.
 */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

export const PEERS = fileURLToPath(new URL("../../../node_modules/.cache/skein-peers", import.meta.url));
const QUEUE_PEERS = join(PEERS, "../skein-queue-peers");
const ACTOR_PEERS = join(PEERS, "../skein-actor-peers");

const ACTOR_PACKAGES = ["xstate@5", "nact@7"];
const QUEUE_PACKAGES = ["@dbos-inc/dbos-sdk@5", "graphile-worker@0.18"];
const PROGRAMS = ["temporalio-cli=1.7"];
const PACKAGES = ["@temporalio/client@1", "@temporalio/worker@1", "@temporalio/workflow@1"];

/** The reason why Temporal cannot be measured. Undefined if it can. */
export const missingPeers: string | undefined = existsSync(join(PEERS, "node_modules/@temporalio/worker"))
	? undefined
	: "`npm run bench:peers` has not installed Temporal";

/** The same for DBOS and Graphile Worker. */
export const missingQueuePeers: string | undefined = existsSync(join(QUEUE_PEERS, "node_modules/graphile-worker"))
	? undefined
	: "`npm run bench:peers -- queues` has not installed DBOS and Graphile Worker";

export const requireQueuePeer: NodeJS.Require = createRequire(join(QUEUE_PEERS, "package.json"));

export const queuePeerVersion = (name: string): string =>
	requireQueuePeer(`./node_modules/${name}/package.json`).version;

export const requireActorPeer: NodeJS.Require = createRequire(join(ACTOR_PEERS, "package.json"));

/** Undefined if the library is not installed. */
export function findActorPeerVersion(name: string): string | undefined {
	const manifest = join(ACTOR_PEERS, "node_modules", name, "package.json");
	return existsSync(manifest) ? requireActorPeer(manifest).version : undefined;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
	const run = (program: string, ...args: string[]): unknown => execFileSync(program, args, { stdio: "inherit" });
	const only = process.argv[2];
	if (only !== "queues") run("npm", "install", "--prefix", ACTOR_PEERS, "--no-audit", "--no-fund", ...ACTOR_PACKAGES);
	if (only !== "actors") run("npm", "install", "--prefix", QUEUE_PEERS, "--no-audit", "--no-fund", ...QUEUE_PACKAGES);
	if (only !== undefined) process.exit();
	run("micromamba", "create", "-y", "-q", "-p", PEERS, "--override-channels", "-c", "conda-forge", ...PROGRAMS);
	run("npm", "install", "--prefix", PEERS, "--no-audit", "--no-fund", ...PACKAGES);
}
