// Tests `stopActor` for supervisors, and for actors that are starting, in simulated time.
import { beforeEach, expect, it } from "vitest";
import { actor, currentActor, spawnActor, stopActor, watchActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

/** On the machines of a test cluster, `setTimeout` follows the virtual clock. */
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

let log: unknown[] = [];
beforeEach(() => {
	log = [];
});

class Worker {
	async add(item: number): Promise<void> {
		await sleep(100);
		log.push(item);
	}
	[Symbol.dispose](): void {
		log.push("disposed");
	}
}
actor(Worker, { id: "ends/Worker", module: import.meta.url });

class Quitter extends Worker {
	constructor() {
		super();
		currentActor().onStart(async () => {
			await stopActor(currentActor().ref);
			await sleep(100);
			log.push("started");
		});
	}
}
actor(Quitter, { id: "ends/Quitter", module: import.meta.url });

it("a spawned actor that stops itself in onStart ends after it", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const quitter = spawnActor(Quitter);
		await expect(quitter.add(1)).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		expect((await watchActor(quitter).next()).value).toEqual({ reason: "stopped" });
		expect(log).toEqual(["started", "disposed"]);
	});
});
