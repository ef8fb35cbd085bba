// Tests keyed actors on two nodes that reach their store but not each other, in simulated time.
import type { StoredState } from "@skein/kernel";
import { stateStores } from "@skein/runtime/seam";
import { expect, it, vi } from "vitest";
import { actor, actorOf, actorState } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

const states = new Map<string, StoredState>();
const load = vi.fn(async (name: string) => states.get(name));

vi.spyOn(stateStores, "find").mockReturnValue({
	scheme: "memory",
	open: () => ({
		load,
		async save(name, bytes, revision) {
			if ((states.get(name)?.revision ?? 0) !== revision) return undefined;
			states.set(name, { bytes, revision: revision + 1 });
			return revision + 1;
		},
		delete: async (name) => states.delete(name),
		close: async () => undefined,
	}),
});

class List {
	readonly items = actorState<number[]>([]);
	read(): number[] {
		return this.items.value;
	}
	save(item: number): Promise<void> {
		return this.items.update((items) => [...items, item]);
	}
}

actor(List, { id: "partitions/List", module: import.meta.url });

it.each([{}, { split: { strategy: "keep-all" } }] as const)(
	"where both sides of a partition continue, each sees what the other has saved: %j",
	async (options) => {
		states.clear();
		await using cluster = createTestCluster({ nodes: 2, seed: 1, ...options });
		await cluster.advance("5s");
		const refOn = (node: string, key: string) => cluster.runtimeOf(node)!.run(() => actorOf(List, key));
		const run = async <T>(call: PromiseLike<T>): Promise<T> => (await Promise.all([call, cluster.advance(200)]))[0];
		await run(refOn("node-1", "before").read());
		cluster.partition(["node-2"]);
		await cluster.advance("20s");
		for (const key of ["before", "during"]) {
			const [one, other] = [refOn("node-1", key), refOn("node-2", key)];
			expect(await run(Promise.all([one.read(), other.read()]))).toEqual([[], []]);
			await run(one.save(1));
			expect(await run(other.read())).toEqual([1]);
			await run(other.save(2));
			expect(await run(one.read())).toEqual([1, 2]);
			await cluster.advance("1m");
		}

		cluster.heal();
		await cluster.advance("2m");
		const list = refOn("node-1", "before");
		await run(list.read());
		await cluster.advance("10s");
		load.mockClear();
		await list.read();
		expect(load).not.toHaveBeenCalled();
	},
);
