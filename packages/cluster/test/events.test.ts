import { type ClusterEvent, createMembership } from "@skein/cluster";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { linkTo } from "./fake-link.js";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it("a node reports what becomes of others, once for each", async () => {
	const events: ClusterEvent[] = [];
	const state = { free: {}, running: 0, draining: false };
	const membership = createMembership({
		self: { name: "self", labels: {}, taints: [], capacity: {}, threads: 1, ...state },
		fits: () => true,
		seeds: [],
		dial: () => Promise.reject(new Error("nobody listens")),
		onLink: () => undefined,
		onLinkClosed: () => undefined,
		onChange: () => undefined,
		onEvent: (event) => events.push(event),
		clock: createVirtualClock(),
		random: { next: () => 0.5 },
	});
	const [a, spare, b] = [linkTo("a"), linkTo("a"), linkTo("b")];
	for (const link of [a, spare, b]) membership.accept(link);
	const peer = membership.find("a")!;
	membership.receive(peer, { kind: "description", node: { ...a.peer.node, labels: { zone: "mars" } } });
	membership.receive(peer, { kind: "state", state });
	membership.busy(peer, true);
	membership.busy(peer, true);
	membership.busy(peer, false);
	spare.end(new Error("cut"));
	await turn();
	a.end();
	b.end(new Error("cut"));
	await turn();
	expect(events.map(({ kind, node }) => `${node} ${kind}`)).toEqual([
		"a joined",
		"b joined",
		"a changed",
		"a suspected",
		"a changed",
		"a left",
		"b lost",
	]);
});
