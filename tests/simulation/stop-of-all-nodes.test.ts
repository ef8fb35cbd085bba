// Tests a cluster whose nodes are all told to stop at about the same time.
import { actor, actorOf, actorState, currentActor } from "skein";
import { explore } from "skein/testing";
import { expect, it } from "vitest";
import { numbers, pause } from "./promises/notes.js";

const NODES = ["node-1", "node-2", "node-3"];

@actor()
class Ticker {
	readonly ticks = actorState(0);
	async tick(): Promise<void> {
		await this.ticks.update((ticks) => ticks + 1);
		await currentActor<Ticker>().remind("tick", 20);
	}
}

it("no node waits for a successor on behalf of a node that is stopping, too", () =>
	explore(
		async ({ cluster }) => {
			for (const node of NODES) cluster.delay(node, NODES[(NODES.indexOf(node) + 1) % NODES.length]!, "5ms");
			await Promise.all(numbers(12).map((key) => actorOf(Ticker, String(key)).tick()));
			await pause(100 * Math.random());
			const stop = async (node: string): Promise<number> => {
				await pause(20 * Math.random());
				const start = performance.now();
				await cluster.runtimeOf(node)!.shutdown({ grace: "60s" });
				return performance.now() - start;
			};
			expect(Math.max(...(await Promise.all(NODES.map(stop))))).toBeLessThan(10_000);
		},
		{ runs: 12, faults: false },
	));
