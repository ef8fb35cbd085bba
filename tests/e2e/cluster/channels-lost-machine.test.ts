// Tests that the programs of a channel notice when the machine of the other one disappears.
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture, REGISTER } from "../../support/start-node.js";

const inNamespace = (command: string) =>
	runCommand("unshare", [
		"-n",
		"sh",
		"-c",
		`ip link set lo up && ip link add far type veth peer name near && ip link set near up && ip addr add 10.77.0.1/24 dev far && ip link set far up && ${command}`,
	]);

it("a cut connection is noticed, what was not read comes back, and a silent address is not tried at once", async (context) => {
	if ((await inNamespace("true")).code !== 0) context.skip("needs network namespaces, so root and iproute2");
	const { stdout, stderr } = await inNamespace(
		`'${process.execPath}' --import '${REGISTER}' '${fixture("lost-machine.ts")}'`,
	);
	expect([stdout.trim().split("\n"), stderr]).toEqual([
		[
			"the reader has 1",
			"others get 1 and 2",
			"the reader: SKEIN_CHANNEL_LOST",
			"SKEIN_CHANNEL_LOST the channel tcp://10.77.0.2:7500 cannot be reached",
			"SKEIN_CHANNEL_LOST the channel tcp://10.77.0.2:7500 did not respond; the next attempt is in some time",
		],
		"",
	]);
});

it("a reader waits for the program of another machine that starts later, and says so", async (context) => {
	if ((await inNamespace("true")).code !== 0) context.skip("needs network namespaces, so root and iproute2");
	const { stdout, code } = await inNamespace(
		`'${process.execPath}' --import '${REGISTER}' '${fixture("reader-first.ts")}'`,
	);
	expect([stdout.trim().split("\n"), code]).toEqual([
		["the channel tcp://10.77.0.2:7500 is waiting for a program on that machine to open it", "the reader has 7"],
		0,
	]);
});
