import { type ClusterTable, createMembership, type Membership } from "@skein/cluster";
import { type Link, SkeinError } from "@skein/kernel";
import { createVirtualClock, type VirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { linkTo } from "./fake-link.js";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const refuse = (refusal: string) => (): Promise<Link> =>
	Promise.reject(new SkeinError("SKEIN_LINK_HANDSHAKE", `it is ${refusal}`, { details: { refusal } }));
const nobody = (): Promise<Link> => Promise.reject(new Error("nobody listens"));

async function join(
	answers: Readonly<Record<string, () => Promise<Link>>>,
): Promise<{ readonly membership: Membership; readonly clock: VirtualClock; readonly table: () => ClusterTable }> {
	const clock = createVirtualClock();
	const membership = createMembership({
		self: { name: "self", labels: {}, taints: [], capacity: {}, threads: 1, free: {}, running: 0, draining: false },
		fits: () => true,
		seeds: Object.keys(answers),
		dial: (uri) => answers[uri]!(),
		onLink: () => undefined,
		onLinkClosed: () => undefined,
		onChange: () => undefined,
		clock,
		random: { next: () => 0.5 },
	});
	await membership.join();
	return { membership, clock, table: () => membership.table() };
}

it("a lost node is in the table for an hour, or until one with its name is back", async () => {
	const links = ["a", "b"].map((name) => linkTo(name, { address: `tcp://${name}:1` }));
	const { membership, clock, table } = await join({});
	for (const link of [...links, linkTo("program", { address: "" })]) membership.accept(link);
	expect(table().nodes.map(({ name, state }) => `${name} ${state}`)).toEqual(["a met", "b met"]);
	for (const link of links) link.end(new Error("cut"));
	await turn();
	clock.advance(60_000);
	expect(table().nodes).toEqual([
		{ name: "a", address: "tcp://a:1", state: "lost", ago: 60_000 },
		{ name: "b", address: "tcp://b:1", state: "lost", ago: 60_000 },
	]);
	membership.accept(linkTo("a", { instance: "a after its restart", address: "tcp://a:2" }));
	expect(table().nodes.map(({ name, state }) => `${name} ${state}`)).toEqual(["a met", "b lost"]);
	clock.advance(3_600_000);
	expect(table().nodes).toHaveLength(1);
});

it.each([
	["no address", {}, undefined],
	["only its own address", { "tcp://self:1": refuse("itself") }, undefined],
	["its own address and one where nobody is", { "tcp://self:1": refuse("itself"), "tcp://b:1": nobody }, undefined],
	[
		"an address where nobody is",
		{ "tcp://b:1": nobody },
		/^The node has not reached any .* tcp:\/\/b:1 \(nobody listens\)$/,
	],
	[
		"its own address and one that refuses it",
		{ "tcp://self:1": refuse("itself"), "tcp://b:1": refuse("refused") },
		/^The node was refused: it is refused$/,
	],
])("a node with %s knows whether it is in its cluster", async (_, answers, apart) => {
	const { table } = await join(answers);
	if (apart === undefined) expect(table().apart).toBeUndefined();
	else expect(table().apart).toMatch(apart);
});

it("a node that one address refuses is in its cluster while it has a link to another node", async () => {
	const link = linkTo("a", { address: "tcp://a:1" });
	const { table } = await join({ "tcp://a:1": async () => link, "tcp://b:1": refuse("refused") });
	expect(table().apart).toBeUndefined();
	expect(table().addresses.map(({ uri, state }) => `${uri} ${state}`)).toEqual(["tcp://a:1 met", "tcp://b:1 refused"]);
	link.end();
	await turn();
	expect(table().apart).toMatch(/refused/);
});
