/**
 * The peers that are too large to be installed with the repository: DBOS, Graphile Worker, Ray and Temporal. `npm run bench:peers`
 * runs this file, which installs them into folders of their own. The last two need `micromamba`, and `-- queues` leaves them out.
 */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

export const PEERS = fileURLToPath(new URL("../../../node_modules/.cache/skein-peers", import.meta.url));
const QUEUE_PEERS = join(PEERS, "../skein-queue-peers");

const QUEUE_PACKAGES = ["@dbos-inc/dbos-sdk@5", "graphile-worker@0.17"];
const PROGRAMS = ["ray-core=2.54", "numpy", "temporalio-cli=1.7"];
const PACKAGES = ["@temporalio/client@1", "@temporalio/worker@1", "@temporalio/workflow@1"];

/** The reason why they cannot be measured. Undefined if they can. */
export const missingPeers: string | undefined = existsSync(join(PEERS, "node_modules/@temporalio/worker"))
	? undefined
	: "`npm run bench:peers` has not installed Ray and Temporal";

/** The same for DBOS and Graphile Worker. */
export const missingQueuePeers: string | undefined = existsSync(join(QUEUE_PEERS, "node_modules/graphile-worker"))
	? undefined
	: "`npm run bench:peers -- queues` has not installed DBOS and Graphile Worker";

export const requireQueuePeer: NodeJS.Require = createRequire(join(QUEUE_PEERS, "package.json"));

export const queuePeerVersion = (name: string): string =>
	requireQueuePeer(`./node_modules/${name}/package.json`).version;

if (process.argv[1] === fileURLToPath(import.meta.url)) {
	const run = (program: string, ...args: string[]): unknown => execFileSync(program, args, { stdio: "inherit" });
	run("npm", "install", "--prefix", QUEUE_PEERS, "--no-audit", "--no-fund", ...QUEUE_PACKAGES);
	if (process.argv[2] === "queues") process.exit();
	run("micromamba", "create", "-y", "-q", "-p", PEERS, "--override-channels", "-c", "conda-forge", ...PROGRAMS);
	run("npm", "install", "--prefix", PEERS, "--no-audit", "--no-fund", ...PACKAGES);
}
