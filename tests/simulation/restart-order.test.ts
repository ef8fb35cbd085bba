// Tests the tells that a spawned actor sends just before it restarts on another node, in simulated time.
import { setTimeout as sleep } from "node:timers/promises";
import { type ActorRef, actor, currentTask, place, spawnActor, tell } from "skein";
import { explore, type TestCluster } from "skein/testing";
import { expect, it } from "vitest";

const range = (count: number): number[] => Array.from({ length: count }, (_, item) => item);

/** What the last stage has got. All simulated nodes share it. */
let received: number[] = [];

@actor({ restart: { limit: 1, within: "1h" } })
class Stage {
	readonly #next: ActorRef<Stage> | undefined;
	constructor(next?: ActorRef<Stage>) {
		this.#next = next;
	}
	put(item: number): string {
		if (this.#next === undefined) received.push(item);
		else tell(this.#next).put(item);
		return currentTask().node;
	}
	async flush(): Promise<void> {
		await this.#next?.flush();
	}
}

const UNSCHEDULABLE = "skein/unschedulable";
const CORDON = { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] } as const;
const UNCORDON = { removeTaints: [{ key: UNSCHEDULABLE }] } as const;

/** Makes new actors start on this node. */
async function allowOnly({ program }: TestCluster, allowed: string): Promise<void> {
	for (const node of ["node-1", "node-2", "node-3"])
		await program.changeNode(node, node === allowed ? UNCORDON : CORDON);
	await sleep(100);
}

it("a pipeline of spawned actors keeps its order while their node stops", async () => {
	await explore(
		async ({ cluster }) => {
			received = [];
			const last = place().onNode("node-3").spawnActor(Stage);
			await last.flush();
			await allowOnly(cluster, "node-1");
			const first = spawnActor(Stage, spawnActor(Stage, last));
			await first.flush();
			await allowOnly(cluster, "node-2");
			cluster.delay("node-1", "node-3", 300 * Math.random());
			let stopped: Promise<unknown> | undefined;
			for (const item of range(30)) {
				if (item === 5) stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "20s" });
				tell(first).put(item);
				await sleep(2 * Math.random());
			}
			await Promise.all([first.flush(), stopped]);
			expect(received).toEqual(range(30));
		},
		{ runs: 3, seed: 1, faults: false },
	);
});

it("the third instance does not overtake the tells of the first, and responds meanwhile", async () => {
	await explore(
		async ({ cluster, program }) => {
			received = [];
			const last = place().onNode("node-4").spawnActor(Stage);
			await last.flush();
			await program.changeNode("node-4", CORDON);
			await allowOnly(cluster, "node-1");
			const first = spawnActor(Stage, last);
			await first.flush();
			await allowOnly(cluster, "node-2");
			cluster.delay("node-1", "node-4", 900);
			await first.put(0);
			const stops = [cluster.runtimeOf("node-1")!.shutdown({ grace: "20s" })];
			await sleep(200);
			await program.changeNode("node-3", UNCORDON);
			stops.push(cluster.runtimeOf("node-2")!.shutdown({ grace: "20s" }));
			await sleep(200);
			expect([await first.put(1), received]).toEqual(["node-3", []]);
			await Promise.all([first.flush(), ...stops]);
			expect(received).toEqual([0, 1]);
		},
		{ nodes: 4, runs: 1, seed: 1, faults: false },
	);
});
