// Tests the directory of keyed actors, by the numbers of its invariants. The nodes have nothing but their directories.
import { createSeededRandom } from "@skein/testkit";
import { describe, expect, it } from "vitest";
import { type ActivationAddress, Directory } from "../src/identity/directory.js";
import { ownersAmong, planMoves } from "../src/identity/node-names.js";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Several nodes, which see each other at once. */
class Cluster {
	readonly nodes = new Map<string, Directory>();
	/** The actors that live on each node. */
	readonly living = new Map<string, Set<string>>();
	/** The greatest number of actors that lived at once, by id. */
	most = 0;
	made = 0;

	join(name: string): void {
		this.nodes.set(name, this.#create(name));
	}

	leave(name: string): void {
		this.nodes.delete(name);
		for (const hosts of this.living.values()) hosts.delete(name);
	}

	/** Asks for an actor as a node does for its callers. */
	async find(id: string): Promise<ActivationAddress> {
		for (let isMissed = false; ; isMissed = true) {
			const owner = ownersAmong([...this.nodes.keys()])(id)!;
			const directory = this.nodes.get(owner)!;
			const { spot } = await directory.find(id, () => this.#activate(id), isMissed);
			if (spot !== undefined && this.nodes.has(spot.host)) return spot;
			await turn();
		}
	}

	hostsOf(id: string): string[] {
		return [...(this.living.get(id) ?? [])];
	}

	#create(self: string): Directory {
		return new Directory({
			self,
			members: () => [...this.nodes.keys()],
			ask: async (member, members) => {
				await turn();
				const node = this.nodes.get(member);
				if (node === undefined) throw new Error("gone");
				const ownerAmong = ownersAmong(members);
				const here = [...this.living].filter(([id, hosts]) => hosts.has(member) && ownerAmong(id) === self);
				return [
					...(await node.handOver(self, members)),
					...here.map(([id]) => [id, { host: member, key: 0 }] as const),
				];
			},
			hasLeft: async (id, { host }) => !this.hostsOf(id).includes(host),
			end: (id, { host }) => this.living.get(id)?.delete(host),
			clock: { now: () => 0 },
		});
	}

	async #activate(id: string): Promise<ActivationAddress> {
		const names = [...this.nodes.keys()];
		const host = names[this.made % names.length]!;
		this.made += 1;
		const hosts = this.living.get(id) ?? new Set();
		this.living.set(id, hosts.add(host));
		this.most = Math.max(this.most, hosts.size);
		await turn();
		return { host, key: 0 };
	}
}

describe("a directory", () => {
	it("makes one actor for 100 that ask at once (I1)", async () => {
		const cluster = new Cluster();
		for (const name of ["a", "b", "c"]) cluster.join(name);
		const spots = await Promise.all(Array.from({ length: 100 }, () => cluster.find("room")));
		expect(new Set(spots.map(({ host }) => host)).size).toBe(1);
		expect(cluster.made).toBe(1);
	});

	it("forgets an activation that failed (I3)", async () => {
		const directory = new Directory({
			self: "a",
			members: () => ["a"],
			ask: async () => [],
			hasLeft: async () => true,
			end: () => undefined,
			clock: { now: () => 0 },
		});
		const fail = (): Promise<ActivationAddress> => Promise.reject(new RangeError("no room"));
		const both = [directory.find("x", fail, false), directory.find("x", fail, false)];
		for (const one of both) await expect(one).rejects.toThrow("no room");
		expect(await directory.find("x", async () => ({ host: "a", key: 3 }), false)).toEqual({
			isOwner: true,
			isNew: true,
			spot: { host: "a", key: 3 },
		});
	});

	it.each(Array.from({ length: 20 }, (_, at) => at + 1))(
		"moves entries and no actors, while nodes come and go (I2, seed %i)",
		async (seed) => {
			const random = createSeededRandom(seed);
			const cluster = new Cluster();
			const ids = Array.from({ length: 40 }, (_, at) => `actor ${at}`);
			for (const name of ["a", "b", "c"]) cluster.join(name);
			for (let round = 0; round < 30; round += 1) {
				const asked = ids.filter(() => random.next() < 0.5).map((id) => cluster.find(id));
				const roll = random.next();
				if (roll < 0.5) cluster.join(`n${round}`);
				else if (roll < 0.75 && cluster.nodes.size > 2) {
					await Promise.all(asked);
					cluster.leave([...cluster.nodes.keys()][Math.floor(random.next() * cluster.nodes.size)]!);
				}
				await Promise.all(asked);
			}
			expect(cluster.most).toBe(1);
			const before = cluster.made;
			for (const id of ids) {
				const [host] = cluster.hostsOf(id);
				if (host !== undefined) expect((await cluster.find(id)).host).toBe(host);
			}
			expect(cluster.made).toBe(before);
		},
	);

	it("ends the second one of two that it learns of (I4)", async () => {
		const cluster = new Cluster();
		cluster.join("a");
		const { host } = await cluster.find("x");
		cluster.living.get("x")!.add("b");
		cluster.join("b");
		await cluster.find("x");
		await turn();
		expect(cluster.hostsOf("x")).toHaveLength(1);
		expect(["a", "b"]).toContain(host);
	});
});

it("all nodes choose the same owner, and a node that joins takes only its share", () => {
	const ids = Array.from({ length: 9_000 }, (_, at) => `room ${at}`);
	const three = ids.map(ownersAmong(["a", "b", "c"]));
	expect(ids.map(ownersAmong(["c", "a", "b"]))).toEqual(three);
	for (const name of ["a", "b", "c"]) {
		const share = three.filter((owner) => owner === name).length;
		expect(share).toBeGreaterThan(2_700);
		expect(share).toBeLessThan(3_300);
	}
	const four = ids.map(ownersAmong(["a", "b", "c", "d"]));
	expect(four.every((owner, at) => owner === "d" || owner === three[at])).toBe(true);
});

it("nodes of all releases choose the same owner, because they must agree on it", () => {
	const owner = ownersAmong(["größe", "n3", "n1", "n2"]);
	const ids = ["cart/1", "cart/2", "cart/3", "cart/4", "wagen/ü", "節點"];
	expect(ids.map(owner)).toEqual(["n2", "n2", "n2", "größe", "n2", "n3"]);
});

it("nodes give away what is above the average, each to other nodes", () => {
	const counts = new Map([
		["a", 10],
		["b", 0],
		["c", 7],
		["d", 1],
	]);
	const plan = [...counts.keys()].map((node) => planMoves(counts, node));
	expect(plan).toEqual([["b", "b", "b", "b", "d"], [], ["d", "d"], []]);
	expect(
		planMoves(
			new Map([
				["a", 4],
				["b", 3],
				["c", 3],
			]),
			"a",
		),
	).toEqual([]);
});
