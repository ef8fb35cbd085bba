// Tests `skein durable move` with real stores. `packages/durable/test/move-runs.test.ts` has the interruptions and races.
import { startNatsServer, startPostgres } from "@skein/testkit";
import { expect, it } from "vitest";
import { expectRunsToFinish, fillStore, shopProject } from "../../support/stored-workflows.js";

const timeout = 240_000;
const COUNTS = /^the target has 12 of 12 runs \(1 cancelled, 2 completed, 2 failed, \d sleeping, \d waiting\); /;

it("runs of each kind go from NATS to PostgreSQL and on to a directory, and finish there", {
	timeout,
}, async (context) => {
	const [nats, postgres] = await Promise.all([startNatsServer(), startPostgres()]);
	context.onTestFinished(async () => void (await Promise.all([nats.stop(), postgres.stop()])));
	const missing = nats.missing ?? postgres.missing;
	if (missing !== undefined) context.skip(missing);
	using shop = shopProject();
	await fillStore(shop, { SKEIN_DURABLE_SERVER: nats.uri });
	const move = async (...flags: string[]): Promise<string> => {
		const { code, stdout, stderr } = await shop.cli(["durable", "move", ...flags]);
		expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
		expect(stdout).toMatch(COUNTS);
		return stdout;
	};
	await move("--server", nats.uri, "--to", postgres.uri);
	await move("--store", postgres.uri, "--to", "file:./moved");
	await expectRunsToFinish(shop, { SKEIN_DURABLE_STORE: "file:./moved" });
	expect(await move("--store", postgres.uri, "--to", "file:./moved")).toContain("; 0 written now");

	// This run has finished in the target.
	await shop.cli(["durable", "cancel", "approval", "--store", postgres.uri]);
	expect(await shop.cli(["durable", "move", "--store", postgres.uri, "--to", "file:./moved"])).toMatchObject({
		code: 1,
		stdout: expect.stringContaining("11 of 12 runs"),
		stderr: expect.stringContaining("move into an empty store"),
	});
	const refused = await shop.cli(["durable", "move", "--store", "file:./moved", "--to", nats.uri]);
	expect(refused.stderr).toContain("runs can be moved from NATS, but not to it");
});
