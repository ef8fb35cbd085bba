import { join } from "node:path";
import { startNatsServer } from "@skein/testkit";
import { expect, it } from "vitest";
import { builtRelease } from "../support/releases.js";
import { runCommand } from "../support/run-command.js";
import { userProject } from "../support/user-project.js";

/** Building a release takes minutes on a slow machine, once. */
const TIMEOUT_MS = 900_000;
const REFUSAL_TIMEOUT_MS = 120_000;

/** Without threads it only stores the run. It prints the number of each attempt. */
const APP = `import { createRuntime, currentTask, distributed } from "skein";
import { durable } from "skein/durable";
export const book = distributed({ idempotent: true }, () => console.log("attempt", String(currentTask().attempt)));
const threads = Number(process.argv[2]);
const runtime = await createRuntime({ pool: { threads }, durable: { server: process.argv[3], lease: "3s" } });
await runtime.run(async () => {
	const run = await durable({ key: "trip", onCancel: "throw" }).spawnFn(book);
	if (threads > 0) await run.result();
});
await runtime.shutdown();
`;

it("a run that a node of 0.3.0 has refused completes on a new node, and has lost no attempt", {
	timeout: TIMEOUT_MS,
}, async (context) => {
	const oldCli = join((await builtRelease("0.3.0")).folder, "node_modules/skein/bin/skein.js");
	const nats = await startNatsServer();
	if (nats.missing !== undefined) return context.skip(nats.missing);
	context.onTestFinished(() => nats.stop());
	using project = userProject({ "app.js": APP });
	expect(await project.node("app.js", "0", nats.uri)).toMatchObject({ code: 0, stdout: "" });

	const address = `unix://${join(project.folder, "old.sock")}`;
	const old = await runCommand(process.execPath, [oldCli, "node", "--threads", "1", "--transport", address], {
		cwd: project.folder,
		env: { SKEIN_DURABLE_SERVER: nats.uri, SKEIN_DURABLE_LEASE: "3s" },
		onStart(child) {
			setTimeout(() => child.kill("SIGKILL"), REFUSAL_TIMEOUT_MS).unref();
			context.onTestFinished(() => void child.kill("SIGKILL"));
			child.stderr!.on("data", (text) => String(text).includes("durable calls:") && child.kill("SIGKILL"));
		},
	});
	expect(old.stderr).toContain("version 4");

	expect(await project.node("app.js", "1", nats.uri)).toMatchObject({
		code: 0,
		stdout: expect.stringContaining("attempt 0"),
	});
});
