// Tests a shutdown that meets starting actors or tells in flight, in simulated time.
import { expect, it, vi } from "vitest";
import { type ActorRef, actor, currentActor, spawnActor, tell } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

class Note {
	write(text: unknown): unknown {
		return text;
	}
}
class Stuck extends Note {
	constructor() {
		super();
		currentActor().onStart(() => new Promise(() => undefined));
	}
}
let ofProgram: ActorRef<Note>;
class Author {
	send(): void {
		tell(ofProgram).write("a primitive");
		tell(ofProgram).write(["an object"]);
	}
}
for (const of of [Note, Stuck, Author]) actor(of, { id: `shutdowns/${of.name}`, module: import.meta.url });

it("an actor that starts while its node stops responds to its first call, and does not delay the node", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.advance("5s");
	const node = cluster.runtimeOf("node-1")!;
	await node.run(() => spawnActor(Note).write("first"));
	const written = node.run(() => spawnActor(Note).write("last"));
	const onStopped = vi.fn();
	void node.shutdown({ grace: "20s" }).then(onStopped);
	await cluster.advance("5s");
	expect(await written).toBe("last");
	expect(onStopped).toHaveBeenCalled();
});

it("a tell that a task of the main thread sends through a reference of the program is counted once", async () => {
	using _ = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	await using cluster = createTestCluster({ nodes: 2 });
	await cluster.advance("5s");
	const node = cluster.runtimeOf("node-1")!;
	ofProgram = node.place().onNode("node-2").spawnActor(Stuck);
	await node.place().onNode("node-1").spawnActor(Author).send();
	await Promise.all([node.shutdown({ grace: "1s" }), cluster.advance("5s")]);
	expect(node.deadLetters).toBe(2);
});
