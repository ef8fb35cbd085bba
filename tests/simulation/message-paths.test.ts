// Explores messages between actors of one node. The seed of a run decides which of them go through the node.
import { actor, actorOf, currentActor, currentTask, stopActor, tell } from "skein";
import { explore } from "skein/testing";
import { expect, it } from "vitest";

const arrived: number[] = [];
const paths = new Set<string>();

@actor()
class Inbox {
	add(n: number): void {
		arrived.push(n);
		paths.add(Reflect.get(currentTask(), "direct") === undefined ? "node" : "direct");
		if (n % 13 === 12) void stopActor(currentActor<Inbox>().ref);
	}
}

@actor()
class Outbox {
	async send(count: number): Promise<void> {
		for (let n = 0; n < count; n += 1) {
			if (n % 5 === 4) await actorOf(Inbox, "in").add(n);
			else tell(actorOf(Inbox, "in")).add(n);
		}
	}
}

it("messages keep their order across both paths and across activations", async () => {
	await explore(
		async () => {
			arrived.length = 0;
			await actorOf(Outbox, "out").send(60);
			expect(arrived).toEqual(Array.from({ length: 60 }, (_, n) => n));
		},
		{ runs: 12, nodes: 1, faults: false },
	);
	expect(paths).toEqual(new Set(["node", "direct"]));
});
