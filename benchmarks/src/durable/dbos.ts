/**
 * The program of DBOS. It runs the workflows that it starts, without a queue, which is the fastest way that DBOS has.
 * Usage: `node dbos.js DATABASE CONNECTIONS`
 */
import { requireQueuePeer } from "../peers/installed.js";
import { serveTurns } from "./serve-turns.js";

const { DBOS } = requireQueuePeer("@dbos-inc/dbos-sdk");
const [systemDatabaseUrl, connections] = process.argv.slice(2);

const trivial = DBOS.registerWorkflow(async (value: number) => value + 1, { name: "trivial" });
const threeSteps = DBOS.registerWorkflow(
	async (value: number) => {
		const first = await DBOS.runStep(async () => value + 1, { name: "a" });
		const second = await DBOS.runStep(async () => first + 1, { name: "b" });
		return DBOS.runStep(async () => second + 1, { name: "c" });
	},
	{ name: "threeSteps" },
);
DBOS.setConfig({
	name: "bench",
	systemDatabaseUrl,
	systemDatabasePoolSize: Number(connections),
	runAdminServer: false,
	enableOTLP: false,
	logLevel: "error",
});
await DBOS.launch();
serveTurns(async (steps, value) => (await DBOS.startWorkflow(steps === 0 ? trivial : threeSteps)(value)).getResult());
