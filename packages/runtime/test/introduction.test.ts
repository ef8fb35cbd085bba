import type { ControlMessage, NodeDescription, NodeState } from "@skein/kernel";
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
	const introduction = new Introduction({
		functions: { list: [] },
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

describe("what changed while a link shook hands", () => {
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
