// Tests `stopActor` for supervisors, and for actors that are starting, in simulated time.
import { beforeEach, expect, it } from "vitest";
import { actor, currentActor, spawnActor, stopActor, supervise, tell, watchActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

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

it.each([1, 2])(
	"the children of a supervisor that is stopped with drain by %i callers handle their mailboxes",
	async (stops) => {
		await using cluster = createTestCluster({ nodes: 1 });
		await cluster.program.run(async () => {
			const team = supervise({ children: { inner: { children: { worker: [Worker] } } } });
			const { worker } = team.children.inner;
			await worker.add(0);
			for (const item of [1, 2, 3]) tell(worker).add(item);
			await Promise.all(Array.from({ length: stops }, () => stopActor(team, { drain: true })));
			expect(log).toEqual([0, 1, 2, 3, "disposed"]);
		});
	},
);

it("a supervisor that is stopped with drain waits for the messages that are on their way to its children", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const team = supervise({ children: { worker: [Worker] } });
		for (const item of [1, 2, 3]) tell(team.children.worker).add(item);
		await stopActor(team, { drain: true });
		expect(log).toEqual([1, 2, 3, "disposed"]);
	});
});

class Poller {
	async run(): Promise<void> {
		for (;;) await currentActor<Poller>().ref.poll();
	}
	async poll(): Promise<void> {
		await sleep(100);
	}
}
actor(Poller, { id: "ends/Poller", module: import.meta.url, reentrant: ["poll"] });

it("stopActor ends a spawned actor whose method calls a reentrant one in a loop", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const poller = spawnActor(Poller);
		await poller.poll();
		const loop = poller.run().outcome();
		await cluster.advance(250);
		const stopped = stopActor(poller).then(() => "stopped");
		expect(await Promise.race([stopped, cluster.advance("1s")])).toBe("stopped");
		expect(await loop).toMatchObject({ error: { code: "SKEIN_ACTOR_GONE" } });
	});
});

class Crawler extends Worker {
	async fetch(delay: number): Promise<void> {
		await sleep(delay);
		log.push(delay);
	}
}
actor(Crawler, { id: "ends/Crawler", module: import.meta.url, reentrant: ["fetch"] });

it("stopActor waits for all of many reentrant tells", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const crawler = spawnActor(Crawler);
		await crawler.add(0);
		for (const delay of [1_000, ...new Array<number>(20).fill(100)]) tell(crawler).fetch(delay);
		await stopActor(crawler, { drain: true });
		expect(log.slice(-2)).toEqual([1_000, "disposed"]);
	});
});
