import { findNatsServer } from "@skein/testkit";
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture } from "../../support/start-node.js";

const HOST = "192.0.2.1";
/** In milliseconds. The links of the program may be silent for 3,000. */
const HELD = 5_000;

it("a busy node keeps its tasks, although its NATS server is on another machine (W192)", async (context) => {
	if (findNatsServer() === undefined) context.skip("missing nats-server: not on PATH");
	const inNamespace = (command: string) =>
		runCommand("unshare", ["-n", "sh", "-c", `ip link set lo up && ip addr add ${HOST}/32 dev lo && ${command}`]);
	if ((await inNamespace("true")).code !== 0) context.skip("needs network namespaces, so root and iproute2");
	const { stdout, stderr } = await inNamespace(
		`'${process.execPath}' '${fixture("nats-elsewhere.mjs")}' ${HOST} ${HELD}`,
	);
	expect([stdout, stderr]).toEqual(["running\ncancelled\n", ""]);
});
