import { type Fits, Member } from "@skein/cluster";
import type { OfferedFunction } from "@skein/kernel";
import { describe, expect, it } from "vitest";
import { linkTo } from "./fake-link.js";

const offer = (...ids: string[]): OfferedFunction[] => ids.map((id) => ({ id, contract: "", serves: [], aliases: [] }));
const peer = (over: Parameters<typeof linkTo>[1] = {}, fits: Fits = () => true): Member => {
	const { peer: hello } = linkTo("a", over);
	const member = new Member({ ...hello, name: "a" }, fits);
	member.meet(hello);
	return member;
};

describe("the functions of a peer", () => {
	it("have the indexes of its own table, and later ones continue counting (W42)", () => {
		const a = peer({ functions: offer("f", "g") });
		a.receive({ kind: "functions", functions: offer("h") });
		a.receive({ kind: "functions", functions: offer("i", "j") });
		expect(["f", "g", "h", "i", "j", "k"].map((id) => a.offer(id)?.index)).toEqual([0, 1, 2, 3, 4, undefined]);
		expect([...a.functions!]).toEqual(["f", "g", "h", "i", "j"]);
	});

	it("count as changed when others report a list that is not known here", () => {
		const a = peer({ functions: offer("f") });
		const { offersVersion } = a;
		a.imagine(linkTo("a").peer.node, undefined);
		expect(a.functions).toBeUndefined();
		expect(a.offersVersion).not.toBe(offersVersion);
	});

	it("say of which actor classes it has methods, even if their types do not fit", () => {
		const a = peer({ functions: offer("Learned", "Room", "Room#join") }, (id) => !id.includes("#"));
		a.receive({ kind: "functions", functions: offer("Cart", "Cart#add") });
		expect(a.functions).toEqual(new Set(["Learned", "Room", "Cart"]));
		expect(a.actorClasses).toEqual(new Set(["Room", "Cart"]));
	});

	it("that it names twice have the later index, and those after them keep theirs", () => {
		const a = peer({ functions: offer("f", "g", "f", "h") });
		expect(["f", "g", "h"].map((id) => a.offer(id)?.index)).toEqual([2, 1, 3]);
	});

	it("are 100,000 at most, however many messages name them (W116)", () => {
		const a = peer({ functions: offer("f") });
		const receive = (first: number, count: number): void => {
			const ids = Array.from({ length: count }, (_, i) => `f${first + i}`);
			a.receive({ kind: "functions", functions: offer(...ids) });
		};
		receive(0, 99_998);
		receive(99_998, 1);
		expect(a.offer("f99998")?.index).toBe(99_999);
		expect(() => receive(99_999, 1)).toThrow(expect.objectContaining({ code: "SKEIN_LINK_FRAME" }));
	});
});

describe("a function of a peer", () => {
	const offered = { id: "f", contract: "b".repeat(16), serves: [], aliases: ["old"] };

	it("is this node's default export only if both are in the same file, and only if the peer says so", () => {
		const find = (name: string) =>
			["app/default", "app/a/default"].includes(name) ? { id: "app/default", fullId: "app/a/default" } : undefined;
		const fits = Object.assign(
			(id: string, { aliases }: OfferedFunction) => id !== "app/default" || !aliases.includes("app/b/default"),
			{ find },
		);
		const [a, b] = ["app/a/default", "app/b/default"].map((full) => ({
			...offered,
			id: "app/default",
			aliases: [full],
		}));
		const knows = (...functions: OfferedFunction[]): boolean => peer({ functions }, fits).functions!.has("app/default");
		expect([knows(a!), knows(b!), knows(...offer("app/default")), knows(...offer("app/a/default"))]).toEqual([
			true,
			false,
			true,
			true,
		]);
		const both = peer({ functions: offer("app/b/default", "app/a/default") }, fits);
		expect(both.functions!.has("app/default")).toBe(true);
		expect(both.offer("app/default", "app/a/default")?.index).toBe(1);
	});

	it("is found under its earlier ids, too (W28)", () => {
		const a = peer({ functions: [...offer("e"), offered, ...offer("g")] });
		expect(["e", "f", "old", "g"].map((id) => a.offer(id)?.index)).toEqual([0, 1, 1, 2]);
		expect(a.contractOf("old")).toBe("b".repeat(16));
		expect(a.contractOf("e")).toBe("");
	});

	it("with an incompatible contract is not a target for calls from this node", () => {
		let known = false;
		const a = peer({ functions: [offered] }, (id) => !known || id === "old");
		expect(a.functions).toEqual(new Set(["f", "old"]));
		known = true;
		for (const id of ["f", "old", "never offered"]) a.refit(id);
		expect(a.functions).toEqual(new Set(["old"]));
		expect(["f", "old", "never offered"].map((id) => a.isUnfit(id))).toEqual([true, false, false]);
	});
});

describe("the load of a peer", () => {
	const state = (running: number) =>
		({ kind: "state", state: { free: { cpu: 4 }, running, draining: false } }) as const;

	it("is its first reported load, plus the calls that this node has sent to it", () => {
		const a = peer({ state: { free: {}, running: 2, draining: false } });
		expect(a.running).toBe(2);
		a.count(1);
		a.count(1);
		expect(a.running).toBe(4);
		a.count(-1);
		expect(a.running).toBe(3);
	});

	it("does not count a call twice that this node sent and the peer reports", () => {
		const a = peer();
		for (let call = 0; call < 3; call += 1) a.count(1);
		a.receive(state(5));
		expect(a.running).toBe(5);
		a.count(-1);
		expect(a.running).toBe(4);
	});

	it("is never below what this node sent, when the report is older than that", () => {
		const a = peer();
		for (let call = 0; call < 3; call += 1) a.count(1);
		a.receive(state(1));
		expect(a.running).toBe(3);
	});
});

describe("what is free on a peer", () => {
	it("is reserved until its next report", () => {
		const a = peer({ state: { free: { cpu: 4, gpu: 2 }, running: 0, draining: false } });
		a.book({ amounts: { gpu: 1, licence: 1 } });
		expect(a.free).toEqual({ cpu: 4, gpu: 1, licence: -1 });
		a.receive({ kind: "state", state: { free: { cpu: 3, gpu: 2 }, running: 1, draining: false } });
		expect(a.free).toEqual({ cpu: 3, gpu: 2 });
	});

	it("is reserved on a copy, and leaves the peer's report unchanged", () => {
		const { peer: hello } = linkTo("a");
		const a = new Member({ ...hello, name: "a" }, () => true);
		a.meet(hello);
		a.book({ amounts: { cpu: 1 } });
		expect(a.free).toEqual({ cpu: 3 });
		expect(hello.state.free).toEqual({ cpu: 4 });
	});
});

describe("the devices of a peer", () => {
	const gpus = [{ index: 4 }, { index: 7 }];
	const withGpus = (): Member =>
		peer({
			node: { name: "a", labels: {}, taints: [], capacity: { gpu: 2 }, threads: 1, gpus },
			state: { free: { gpu: 2 }, running: 0, draining: false, gpuFree: [1, 1] },
		});

	it("are reserved by their indexes, until its next report", () => {
		const a = withGpus();
		a.book({ amounts: { gpu: 1 }, gpus: [7] });
		expect([a.free.gpu, a.gpuFree]).toEqual([1, [1, 0]]);
		a.book({ amounts: { gpu: 0.25 }, gpus: [4] });
		expect([a.free.gpu, a.gpuFree]).toEqual([0.75, [0.75, 0]]);
		const state = { free: { gpu: 2 }, running: 0, draining: false, gpuFree: [0.5, 1] };
		a.receive({ kind: "state", state });
		expect(a.gpuFree).toEqual([0.5, 1]);
	});

	it("of a peer that does not report them are not guessed here", () => {
		const a = peer();
		a.book({ amounts: { gpu: 1 }, gpus: [0] });
		expect(a.gpuFree).toBeUndefined();
	});
});

describe("the calls on a peer", () => {
	const f = { function: "f", count: 1 };
	const receive = (a: Member, count: number): void =>
		a.receive({
			kind: "state",
			state: { free: {}, running: count, draining: false, calls: count === 0 ? [] : [{ ...f, count }] },
		});

	it("are those that it reported, and ahead of that those that were sent there", () => {
		const a = peer();
		expect(a.groups()).toBeUndefined();
		for (let call = 0; call < 3; call += 1) a.book({ group: f });
		expect(a.groups()).toEqual([{ ...f, count: 3 }]);
		receive(a, 5);
		expect(a.groups()).toEqual([{ ...f, count: 5 }]);
		a.unbook({ group: f });
		expect(a.groups()).toEqual([{ ...f, count: 4 }]);
		receive(a, 1);
		expect(a.groups()).toEqual([{ ...f, count: 2 }]);
		a.unbook({ group: f });
		a.unbook({ group: f });
		receive(a, 0);
		expect(a.groups()).toBeUndefined();
	});

	it("are one group, whether or not this node or the peer omits default values", () => {
		const a = peer();
		a.book({ group: { ...f, priority: 0, labels: { b: "1", a: "2" } } });
		a.receive({
			kind: "state",
			state: { free: {}, running: 1, draining: false, calls: [{ ...f, labels: { a: "2", b: "1" } }] },
		});
		expect(a.groups()).toHaveLength(1);
	});

	it("report when one of them has anti-affinity", () => {
		const a = peer();
		expect(a.avoids).toBe(false);
		a.book({ group: { ...f, avoids: [{ topologyKey: "zone" }] } });
		expect(a.avoids).toBe(true);
	});
});

it("a peer whose labels and taints changed is seen so, and as a change", () => {
	const a = peer();
	const before = a.version;
	const taints = [{ key: "k", effect: "NoSchedule" as const }];
	const node = { name: "a", labels: { zone: "z" }, taints, capacity: {}, threads: 9 };
	a.receive({ kind: "description", node });
	expect([a.labels, a.taints]).toEqual([{ zone: "z" }, taints]);
	expect(a.version).toBeGreaterThan(before);
});
