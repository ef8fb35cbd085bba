import { Member } from "@skein/cluster";
import type { ControlMessage, NodeDescription, NodeState } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { createVirtualClock } from "@skein/testkit";
import { defaultLinkLimits } from "@skein/transport";
import { describe, expect, it } from "vitest";
import { Introduction } from "../src/engine/introduction.js";
import { registeredAs } from "./registered-as.js";

function open() {
	const clock = createVirtualClock();
	let state: NodeState = { free: {}, running: 0, draining: false };
	let description: NodeDescription = { name: "a", labels: {}, taints: [], capacity: {}, threads: 1 };
	const told: ControlMessage[] = [];
	const list: RegisteredFunction[] = [];
	const introduction = new Introduction({
		functions: { list },
		broadcast: (message) => told.push(message),
		clock,
		limits: defaultLinkLimits,
		window: 10,
		node: {
			get description() {
				return description;
			},
			state: () => state,
		},
		instance: "x",
		address: () => "tcp://a:1",
	});
	return {
		clock,
		told,
		introduction,
		list,
		register: (id: string, over?: Partial<RegisteredFunction>) => {
			list.push(registeredAs(id, { ...over, index: list.length }));
			introduction.registered(list.at(-1)!);
		},
		run: (running: number) => {
			state = { ...state, running };
			introduction.stated();
		},
		label: (zone: string) => {
			description = { ...description, labels: { zone } };
			introduction.described();
		},
	};
}

describe("what changed during the handshake of a link", () => {
	it("is sent to a link whose handshake may have begun before it, and not to later ones (W41)", () => {
		const { introduction, clock, label, run } = open();
		expect(introduction.sinceHello()).toEqual([]);
		introduction.registered(registeredAs("f"));
		run(3);
		clock.advance(3_000);
		introduction.registered(registeredAs("g"));
		label("b");
		clock.advance(2_000);
		expect(introduction.sinceHello()).toMatchObject([
			{ kind: "state", state: { running: 3 } },
			{ kind: "functions", functions: [{ id: "f" }, { id: "g" }] },
			{ kind: "description", node: { labels: { zone: "b" } } },
		]);
		clock.advance(1);
		expect(introduction.sinceHello()).toMatchObject([
			{ kind: "functions", functions: [{ id: "g" }] },
			{ kind: "description", node: { labels: { zone: "b" } } },
		]);
		clock.advance(3_000);
		expect(introduction.sinceHello()).toEqual([]);
		expect(introduction.hello()).toMatchObject({ state: { running: 3 }, node: { labels: { zone: "b" } } });
	});

	it("is sent to all open links, as it is then", () => {
		const { introduction, told, label, run } = open();
		introduction.registered(registeredAs("f"));
		run(3);
		label("b");
		expect(told).toMatchObject([
			{ kind: "functions", functions: [{ id: "f" }] },
			{ kind: "state", state: { running: 3 } },
			{ kind: "description", node: { labels: { zone: "b" } } },
		]);
	});
});

describe("a peer has the index of a function that was registered late (W42)", () => {
	const meet = (introduction: Introduction): Member => {
		const hello = introduction.hello();
		const peer = new Member({ ...hello, name: "a" }, () => true);
		peer.meet(hello);
		return peer;
	};
	const indexesAfter = (peer: Member, messages: readonly ControlMessage[], ids: readonly string[]) => {
		for (const message of messages) if (message.kind === "functions") peer.receive(message);
		return ids.map((id) => peer.offer(id)?.index);
	};

	it("if a second default export has changed its id before the handshake", () => {
		const { introduction, list, register, told } = open();
		register("default", { fullId: "a/default" });
		Object.assign(list[0]!, { id: "a/default" });
		register("b/default");
		const peer = meet(introduction);
		const missed = introduction.sinceHello();
		register("f");
		expect(indexesAfter(peer, [...missed, told.at(-1)!], ["a/default", "b/default", "f"])).toEqual([0, 1, 2]);
	});

	it("if its id is an alias of an earlier one", () => {
		const { introduction, register, told } = open();
		const peer = meet(introduction);
		register("f", { options: { aliases: ["g"] } });
		register("g");
		register("h");
		expect(indexesAfter(peer, told, ["f", "g", "h"])).toEqual([0, 1, 2]);
	});

	it("if an earlier message was lost with one of two links", () => {
		const { introduction, register, told } = open();
		const peer = meet(introduction);
		register("f");
		register("g");
		expect(indexesAfter(peer, told.slice(1), ["g"])).toEqual([1]);
	});
});
