// Stops a real node with SIGTERM while its actor gets more tells than fit into the buffers between the processes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startNatsServer } from "@skein/testkit";
import { actorOf, createRuntime, tell } from "skein";
import { it, vi } from "vitest";
import { fixture, startNode } from "../../support/start-node.js";
import { Sequence } from "../fixtures/sequences.js";

const TELLS = 100_000;

it.for(["unix", "tcp", "nats"] as const)(
	"each tell of a burst over %s arrives once and in order although the actor's node stops",
	{ timeout: 300_000 },
	async (transport, { expect, onTestFinished, skip }) => {
		const directory = mkdtempSync(join(tmpdir(), "skein-burst-"));
		onTestFinished(() => rmSync(directory, { recursive: true }));
		const server = transport === "nats" ? await startNatsServer() : undefined;
		if (server?.missing !== undefined) skip(server.missing);
		onTestFinished(() => server?.stop());
		vi.stubEnv("SKEIN_ACTORS_STORE", `file:${join(directory, "states")}`);
		onTestFinished(() => void vi.unstubAllEnvs());
		const start = (name: string, ...flags: string[]) => {
			const address = server?.uri ?? (transport === "tcp" ? "tcp://127.0.0.1:0" : `unix://${join(directory, name)}`);
			return startNode(name, address, "--entry", fixture("sequences.ts"), "--grace", "2m", ...flags);
		};
		await using a = await start("a");
		await using b = await start("b", "--seed", a.address);
		const discovery = { static: [a.address, b.address] };
		await using program = await createRuntime({ pool: { threads: 0 }, discovery });
		const sequence = program.run(() => actorOf(Sequence, "orders"));
		const { node } = await sequence.read();

		for (let number = 0; number < TELLS; number += 1) tell(sequence).add(number);
		expect(await (node === "a" ? a : b).stop()).toBe(0);
		expect(await sequence.read()).toEqual({ next: TELLS, outOfTurn: 0, node: node === "a" ? "b" : "a" });
		expect(program.metrics().deadLetters).toBe(0);
	},
);
