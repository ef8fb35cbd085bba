// Tests actors on a simulated cluster.
import { type ActorRef, actor, spawnActor, stopActor, supervise, tell, watchActor } from "skein";
import { createTestCluster } from "skein/testing";
import { expect, it, vi } from "vitest";

@actor()
class Counter {
	#count: number;
	constructor(from: number) {
		this.#count = from;
	}
	async add(amount: number): Promise<number> {
		await new Promise((resolve) => setTimeout(resolve, 1_000));
		this.#count += amount;
		return this.#count;
	}
}

/** It needs no decorator, because this module makes its actors. */
class Clerk {
	readonly #counter: ActorRef<Counter>;
	constructor(counter: ActorRef<Counter>) {
		this.#counter = counter;
	}
	async add(amount: number): Promise<number> {
		return await this.#counter.add(amount);
	}
}

@actor({ id: "tests/Greeter", module: import.meta.url })
class Greeter {
	greet(name: string): string {
		return `hello ${name}`;
	}
}

it("a decorator with its own id and module needs no compiler that knows decorators", async () => {
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	expect(await cluster.program.run(async () => await spawnActor(Greeter).greet("Ann"))).toBe("hello Ann");
});

it("an actor that still starts can be an argument of other actors, also of supervised ones", async () => {
	await using cluster = createTestCluster({ nodes: 2, seed: 3 });
	await cluster.program.run(async () => {
		expect(await spawnActor(Clerk, spawnActor(Counter, 10)).add(1)).toBe(11);
		const { children } = supervise({ children: { first: [Counter, 0], clerk: [Clerk, spawnActor(Counter, 20)] } });
		expect(await Promise.all([children.clerk.add(1), children.first.add(1)])).toEqual([21, 1]);
	});
});

it("actors keep their state, respond in order, and end with their node", async () => {
	await using cluster = createTestCluster({ nodes: 3, seed: 7 });
	await cluster.program.run(async () => {
		const counter = spawnActor(Counter, 10);
		const answers = [counter.add(1), counter.add(2)];
		expect(await Promise.all(answers)).toEqual([11, 13]);
		tell(counter).add(3);
		expect(await counter.add(1)).toBe(17);
		const ends = watchActor(counter);
		const node = (await (async () => answers[0]!.node)())!;
		cluster.kill(node);
		for await (const end of ends) expect(end.reason).toBe("lost");
		await expect(counter.add(1)).rejects.toThrow();
	});
});

it("a message without a reply that its actor does not get is counted", async () => {
	await using cluster = createTestCluster({ nodes: 1, seed: 2 });
	const { program } = cluster;
	await program.run(async () => {
		const counter = spawnActor(Counter, 10);
		tell(counter).add(1);
		tell(counter).add(1);
		await stopActor(counter);
		tell(counter).add(1);
		// The second message waited at the node when the actor was stopped. The third one never left the program.
		await vi.waitFor(() => expect(program.metrics().deadLetters).toBe(1), 60_000);
	});
});
