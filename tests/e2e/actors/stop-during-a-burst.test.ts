// Stops a real node with SIGTERM while its actor gets more tells than fit into the buffers between the processes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actorOf, tell } from "skein";
import { it, vi } from "vitest";
import { clusterOf } from "../../support/cluster-of.js";
import { fixture } from "../../support/start-node.js";
import { Sequence } from "../fixtures/sequences.js";

const TELLS = 100_000;

it.for(["unix", "tcp", "nats"] as const)(
	"each tell of a burst over %s arrives once and in order although the actor's node stops",
	{ timeout: 300_000 },
	async (transport, { expect, onTestFinished, skip }) => {
		const directory = mkdtempSync(join(tmpdir(), "skein-burst-"));
		onTestFinished(() => rmSync(directory, { recursive: true }));
		const store = `file:${join(directory, "states")}`;
		vi.stubEnv("SKEIN_ACTORS_STORE", store);
		onTestFinished(() => void vi.unstubAllEnvs());
		const flags = ["--entry", fixture("sequences.ts"), "--grace", "2m"];
		const cluster = await clusterOf(transport, { actors: { store } }, { flags, isSeeded: true });
		if (cluster.missing !== undefined) skip(cluster.missing);
		onTestFinished(() => cluster.close());
		const { program, processes } = cluster;
		const sequence = program.run(() => actorOf(Sequence, "orders"));
		const { node } = await sequence.read();

		for (let number = 0; number < TELLS; number += 1) tell(sequence).add(number);
		expect(await processes[node === "a" ? 0 : 1]!.stop()).toBe(0);
		expect(await sequence.read()).toEqual({ next: TELLS, outOfTurn: 0, node: node === "a" ? "b" : "a" });
		expect(program.metrics().deadLetters).toBe(0);
	},
);
