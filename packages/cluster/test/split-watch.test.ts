// Tests which nodes take part during a network partition. Each node decides this for itself.
import { LEASE_TIMEOUT_SHARE, type SplitRules, SplitWatch, type SplitWatchOptions } from "@skein/cluster";
import { type NodeView, SINCE, type Standing, wait } from "@skein/kernel";
import { createSeededRandom, createVirtualClock } from "@skein/testkit";
import { describe, expect, it } from "vitest";

const PAUSE = 10_000;

interface Place {
	readonly watch: SplitWatch;
	readonly node: NodeView & { labels: Record<string, string> };
	/** The nodes in its view. */
	readonly sees: Set<string>;
}

/** Nodes that learn about changes of others a little later, each at its own time. */
class Nodes {
	readonly clock = createVirtualClock();
	readonly #rules: SplitRules;
	readonly #random;
	readonly #places = new Map<string, Place>();
	#parts: readonly string[] = [];
	#starts = 0;
	/** The nodes of the side that has the lease. */
	#lease: readonly string[] | undefined;
	/** False if nobody gets the lease any more. */
	isLeaseGiven = true;

	constructor(rules: SplitRules, names: string, seed = 1) {
		this.#rules = rules;
		this.#random = createSeededRandom(seed);
		for (const name of names) this.start(name);
		this.clock.advance(60_000);
	}

	start(name: string): void {
		this.#starts += 1;
		const node: Place["node"] = {
			...{
				name,
				instance: `${name}${this.#starts}`,
				address: `memory://${name}`,
				taints: [],
				capacity: {},
				threads: 1,
			},
			...{ labels: { [SINCE]: `${this.#starts}` }, free: {}, running: 0, draining: false },
		};
		const onChange: SplitWatchOptions["onChange"] = (_, changed) => {
			const labels = Object.entries({ ...node.labels, ...changed });
			node.labels = Object.fromEntries(labels.flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])));
			for (const [other, place] of this.#places) {
				if (place.sees.has(name)) this.#soon(100, () => this.#places.get(other)?.watch.onEvent("changed", node));
			}
		};
		const { clock } = this;
		const takeLease = this.#rules.strategy === "lease-majority" ? this.#takeLease : undefined;
		const watch = new SplitWatch({ rules: this.#rules, self: node, detectionMs: PAUSE, clock, onChange, takeLease });
		this.#places.set(name, { watch, node, sees: new Set() });
		watch.open();
		this.#meet();
	}

	/** Starts the node again. The others meet the new one before they notice that the old one is lost. */
	restart(name: string): void {
		const { node, watch } = this.#places.get(name)!;
		watch.close();
		this.#places.delete(name);
		const others = [...this.#places.values()].filter(({ sees }) => sees.delete(name));
		this.start(name);
		this.clock.advance(3_000);
		for (const other of others) other.watch.onEvent("lost", node);
	}

	/** Ends the node without notifying the others, who notice it later. */
	kill(name: string): void {
		const { node, watch } = this.#places.get(name)!;
		watch.close();
		this.#places.delete(name);
		for (const { watch: other, sees } of this.#places.values()) if (sees.delete(name)) other.onEvent("lost", node);
	}

	/** Cuts the network into these parts, which reach no other node. All nodes that are in no part reach each other. */
	cut(...parts: string[]): void {
		this.#parts = parts;
		for (const { node, watch, sees } of this.#places.values()) {
			for (const other of [...sees].filter((one) => !this.#reach(node.name, one))) {
				const lost = this.#places.get(other)!.node;
				this.#soon(
					2_000,
					() => {
						if (sees.delete(other)) watch.onEvent("lost", lost);
					},
					8_000,
				);
			}
		}
	}

	/** Reconnects all nodes, except for these parts. */
	heal(...parts: string[]): void {
		this.#parts = parts;
		this.#meet();
	}

	pass(milliseconds: number, check = (): void => undefined): void {
		for (let at = 0; at < milliseconds; at += 500) {
			this.clock.advance(500);
			check();
		}
	}

	/** `+` means that a node takes part, `?` that it is unsure, and `-` that it is cut off. */
	get standings(): string {
		const signs = { whole: "+", unsure: "?", "cut-off": "-" } as const;
		return [...this.#places].map(([name, { watch }]) => name + signs[watch.standing]).join(" ");
	}

	/** Returns pairs of nodes of which one may begin what the other one has not ended yet. */
	conflicts(): string[] {
		const all = [...this.#places.values()];
		return all.flatMap(({ node: { name }, watch, sees }) =>
			all
				.filter(({ node: other, watch: { standing } }) => {
					const isApart = other.name !== name && !sees.has(other.name) && !this.#reach(name, other.name);
					return isApart && watch.standing === "whole" && standing !== "cut-off";
				})
				.map(({ node: other }) => `${name} beside ${other.name}`),
		);
	}

	readonly #takeLease: SplitWatchOptions["takeLease"] = async ({ own = "", here }) => {
		if (this.isLeaseGiven) this.#lease ??= here;
		return this.#lease?.includes(own) === true;
	};

	#reach(one: string, other: string): boolean {
		return this.#parts.every((part) => part.includes(one) === part.includes(other));
	}

	#soon(max: number, action: () => void, least = 0): void {
		this.clock.schedule(least + this.#random.next() * max, action);
	}

	#meet(): void {
		for (const [name, { watch, sees }] of this.#places) {
			for (const [other, { node }] of this.#places) {
				if (other === name || sees.has(other) || !this.#reach(name, other)) continue;
				this.#soon(1_000, () => {
					if (sees.has(other) || !this.#reach(name, other) || this.#places.get(other)?.node !== node) return;
					sees.add(other);
					watch.onEvent("joined", node);
				});
			}
		}
	}
}

const majority: SplitRules = { strategy: "keep-majority" };

describe("during a network partition", () => {
	it("each side decides after a delay, and the side that continues waits for another one (P1)", () => {
		const nodes = new Nodes(majority, "abcde");
		nodes.cut("ab");
		nodes.pass(PAUSE);
		expect(nodes.standings).toBe("a? b? c? d? e?");
		nodes.pass(PAUSE);
		expect(nodes.standings).toBe("a- b- c? d? e?");
		nodes.pass(PAUSE);
		expect(nodes.standings).toBe("a- b- c+ d+ e+");
	});

	it("a node that was cut off takes part again one and a half delays after it has met the others (P2)", () => {
		const nodes = new Nodes(majority, "abcde");
		nodes.cut("ab");
		nodes.pass(3 * PAUSE);
		nodes.heal();
		nodes.pass(1.5 * PAUSE - 1_000);
		expect(nodes.standings).toBe("a- b- c+ d+ e+");
		nodes.pass(3_000);
		expect(nodes.standings).toBe("a+ b+ c+ d+ e+");
	});

	it("it waits for two delays if it misses a node, because the others may have lost it, too (P2)", () => {
		const nodes = new Nodes(majority, "abcde");
		nodes.cut("ab");
		nodes.pass(3 * PAUSE);
		nodes.kill("e");
		nodes.pass(3 * PAUSE);
		nodes.heal();
		nodes.pass(2 * PAUSE - 1_000);
		expect(nodes.standings).toBe("a- b- c+ d+");
		nodes.pass(3_000);
		expect(nodes.standings).toBe("a+ b+ c+ d+");
	});

	it.each<[SplitRules, string]>([
		[majority, "a+ b+ c- d- e-"],
		[{ strategy: "keep-oldest" }, "a+ b+ c- d- e-"],
		[{ strategy: "static-quorum", quorum: 3 }, "a- b- c+ d+ e+"],
	])("only one side continues if a node moves from the winning side to the losing one: %o", (rules, after) => {
		for (let seed = 1; seed <= 20; seed += 1) {
			const nodes = new Nodes(rules, "abcde", seed);
			nodes.cut("de");
			nodes.pass(6 * PAUSE);
			nodes.cut("ab");
			nodes.heal("ab");
			nodes.pass(10 * PAUSE, () => expect(nodes.conflicts(), `seed ${seed}`).toEqual([]));
			expect(nodes.standings, `seed ${seed}`).toBe(after);
		}
	});

	it("a node does not continue alone if the one that made its side the majority was already gone (P4)", () => {
		const nodes = new Nodes({ ...majority, fewest: 3 }, "abc");
		nodes.cut("a");
		nodes.pass(1.5 * PAUSE);
		nodes.cut("c");
		nodes.heal("c");
		nodes.pass(6 * PAUSE, () => expect(nodes.standings).not.toContain("c+"));
		expect(nodes.standings).toBe("a+ b+ c-");
		nodes.heal();
		nodes.pass(3 * PAUSE);
		expect(nodes.standings).toBe("a+ b+ c+");
	});

	it("a node that joins or restarts after the decision does not delay the side that continues", () => {
		const nodes = new Nodes(majority, "abcde");
		nodes.kill("a");
		nodes.kill("b");
		nodes.pass(1.5 * PAUSE);
		nodes.start("a");
		nodes.start("x");
		nodes.pass(0.5 * PAUSE);
		expect(nodes.standings).toBe("c+ d+ e+ a+ x+");
	});

	it("a short cut changes nothing", () => {
		const nodes = new Nodes(majority, "abcde");
		nodes.cut("ab");
		nodes.pass(PAUSE + 2_000);
		nodes.heal();
		nodes.pass(2_000);
		expect(nodes.standings).toBe("a+ b+ c+ d+ e+");
	});

	it.each([2, 15, 40])(
		"a node that starts on the side that ends does not begin one of its own, %i s later (P3)",
		(later) => {
			const nodes = new Nodes(majority, "abcde");
			nodes.cut("abxy");
			nodes.pass(later * 1_000);
			nodes.start("x");
			nodes.start("y");
			nodes.pass(60_000);
			expect(nodes.standings).toBe("a- b- c+ d+ e+ x- y-");
			nodes.heal();
			nodes.pass(30_000);
			expect(nodes.standings).toBe("a+ b+ c+ d+ e+ x+ y+");
		},
	);

	it.each<[string, SplitRules, string]>([
		["keep-oldest", { strategy: "keep-oldest" }, "a+ b+ c- d- e-"],
		["static-quorum", { strategy: "static-quorum", quorum: 3 }, "a- b- c+ d+ e+"],
		["down-all", { strategy: "down-all" }, "a- b- c- d- e-"],
	])("%s decides, and all take part again", (_, rules, after) => {
		const nodes = new Nodes(rules, "abcde");
		nodes.cut("ab");
		nodes.pass(60_000);
		expect(nodes.standings).toBe(after);
		nodes.heal();
		nodes.pass(30_000);
		expect(nodes.standings).toBe("a+ b+ c+ d+ e+");
	});
});

describe("if no side has continued and a node stays away", () => {
	it.each<[SplitRules, string]>([
		[majority, "a+ b+ c+ d+ e-"],
		[{ strategy: "keep-oldest" }, "a+ b+ c+ d+ e-"],
		[{ strategy: "static-quorum", quorum: 3 }, "a+ b+ c+ d+ e-"],
		[{ strategy: "down-all" }, "a- b- c- d- e-"],
	])("the others take part again when they meet, if their strategy counts nodes: %o", (rules, after) => {
		const nodes = new Nodes(rules, "abcde");
		nodes.cut(..."abcde");
		nodes.pass(6 * PAUSE);
		expect(nodes.standings).toBe("a- b- c- d- e-");
		nodes.heal("e");
		nodes.pass(2 * PAUSE - 1_000);
		expect(nodes.standings).toBe("a- b- c- d- e-");
		nodes.pass(3_000);
		expect(nodes.standings).toBe(after);
	});

	it("a node that has started again does not count, because it has forgotten the side that it was on", () => {
		const nodes = new Nodes(majority, "abcde");
		nodes.cut("ab");
		nodes.pass(6 * PAUSE);
		nodes.kill("c");
		nodes.heal("de");
		nodes.start("c");
		nodes.pass(10 * PAUSE);
		expect(nodes.standings).toBe("a- b- d+ e+ c-");
	});

	it("two quorums of a cluster that is too large do not both continue", () => {
		const nodes = new Nodes({ strategy: "static-quorum", quorum: 2 }, "abcd");
		nodes.cut("ab");
		nodes.pass(10 * PAUSE);
		expect(nodes.standings).toBe("a- b- c- d-");
	});
});

it("a node that reaches all that it had lost stays cut off if they have lost to nodes that it never met (P2)", () => {
	const nodes = new Nodes(majority, "abc");
	nodes.cut("c");
	nodes.pass(6 * PAUSE);
	for (const name of "xyz") nodes.start(name);
	nodes.pass(6 * PAUSE);
	nodes.cut("ab", "c");
	nodes.pass(6 * PAUSE);
	nodes.heal("abc");
	nodes.pass(10 * PAUSE);
	expect(nodes.standings).toBe("a- b- c- x+ y+ z+");
});

describe("with a lease", () => {
	const passInTurns = async (nodes: Nodes, milliseconds: number): Promise<void> => {
		for (let at = 0; at < milliseconds; at += 500) {
			nodes.pass(500);
			await new Promise((turn) => setImmediate(turn));
			expect(nodes.conflicts()).toEqual([]);
		}
	};

	it("the side that gets it continues, and the larger side asks first", async () => {
		const nodes = new Nodes({ strategy: "lease-majority" }, "abcde");
		nodes.cut("ab");
		nodes.pass(PAUSE);
		await passInTurns(nodes, 30_000);
		expect(nodes.standings).toBe("a- b- c+ d+ e+");
		nodes.heal();
		await passInTurns(nodes, 30_000);
		expect(nodes.standings).toBe("a+ b+ c+ d+ e+");
	});

	it("the side that has it waits for one that notices the partition last, and whose claim times out", async () => {
		const clock = createVirtualClock();
		const idle = { labels: {}, taints: [], capacity: {}, threads: 1, free: {}, running: 0, draining: false };
		const nodeOf = (name: string): NodeView => ({ ...idle, name, instance: name, address: `memory://${name}` });
		const changes: string[] = [];
		const start = (name: string, other: string, takeLease: SplitWatchOptions["takeLease"]): SplitWatch => {
			const onChange = (standing: Standing): void => void changes.push(`${name} ${standing}`);
			const rules: SplitRules = { strategy: "lease-majority" };
			const watch = new SplitWatch({ rules, self: nodeOf(name), detectionMs: PAUSE, clock, onChange, takeLease });
			watch.onEvent("joined", nodeOf(other));
			return watch;
		};
		const a = start("a", "b", async () => true);
		const b = start("b", "a", () => wait(clock, LEASE_TIMEOUT_SHARE * PAUSE).then(() => false));
		clock.advance(60_000);
		a.onEvent("lost", nodeOf("b"));
		clock.schedule(PAUSE - 500, () => b.onEvent("lost", nodeOf("a")));
		for (let at = 0; at < 3 * PAUSE; at += 500) {
			clock.advance(500);
			await new Promise((turn) => setImmediate(turn));
		}
		expect(changes).toEqual(["a unsure", "b unsure", "b cut-off", "a whole"]);
	});

	it("a side that does not get it does not continue", async () => {
		const nodes = new Nodes({ strategy: "lease-majority" }, "abcde");
		nodes.isLeaseGiven = false;
		nodes.cut("ab");
		nodes.pass(PAUSE);
		await passInTurns(nodes, 30_000);
		expect(nodes.standings).toBe("a- b- c- d- e-");
	});
});

describe("without a cut", () => {
	it("nodes that are killed one after the other leave the rest whole", () => {
		const nodes = new Nodes(majority, "abcde");
		for (const name of "edc") {
			nodes.kill(name);
			nodes.pass(30_000);
		}
		expect(nodes.standings).toBe("a+ b+");
	});

	it("of two the second is cut off when the first ends, until that one is started again", () => {
		const nodes = new Nodes(majority, "ab");
		nodes.kill("a");
		nodes.pass(30_000);
		expect(nodes.standings).toBe("b-");
		nodes.start("a");
		// The new node follows the other, and so returns after it.
		nodes.pass(33_000);
		expect(nodes.standings).toBe("b+ a+");
	});

	it("a node that has started again is not missed, even if it is met before its loss is noticed", () => {
		const nodes = new Nodes(majority, "ab");
		nodes.restart("a");
		nodes.pass(60_000);
		expect(nodes.standings).toBe("b+ a+");
	});

	it("both of two nodes continue if only larger clusters need a majority, even if there were three before", () => {
		const nodes = new Nodes({ ...majority, fewest: 3 }, "abc");
		nodes.cut("a");
		nodes.pass(2 * PAUSE);
		expect(nodes.standings).toBe("a- b? c?");
		nodes.pass(PAUSE);
		expect(nodes.standings).toBe("a- b+ c+");
		nodes.kill("b");
		expect(nodes.standings).toBe("a- c+");
		nodes.heal();
		nodes.pass(30_000);
		expect(nodes.standings).toBe("a+ c+");
		nodes.cut("a");
		nodes.pass(30_000, () => expect(nodes.standings).toBe("a+ c+"));
	});

	it("fewer than a quorum do not begin", () => {
		const nodes = new Nodes({ strategy: "static-quorum", quorum: 3 }, "ab");
		expect(nodes.standings).toBe("a- b-");
		nodes.start("c");
		nodes.pass(33_000);
		expect(nodes.standings).toBe("a+ b+ c+");
	});
});

it("no node ever starts what a node across a partition has not stopped (P1)", () => {
	for (let seed = 1; seed <= 60; seed += 1) {
		const random = createSeededRandom(seed);
		const pick = (max: number): number => Math.floor(random.next() * max);
		const names = "abcdefg".slice(0, 2 + pick(6));
		const strategy = (["keep-majority", "keep-oldest", "down-all"] as const)[pick(3)]!;
		const nodes = new Nodes({ strategy }, names, seed);
		for (let round = 0; round < 3; round += 1) {
			const part = [...names].filter(() => random.next() < 0.5).join("");
			nodes.cut(part);
			const check = (): void => expect(nodes.conflicts(), `seed ${seed}: ${strategy}, ${part} cut off`).toEqual([]);
			// After this time, every node has noticed the cut.
			nodes.pass(PAUSE);
			nodes.pass(pick(60) * 1_000, check);
			nodes.heal();
			nodes.pass(60_000);
			expect(nodes.standings.replaceAll(/\w\+ ?/g, ""), `seed ${seed}: ${strategy}, ${part} healed`).toBe("");
		}
	}
});
