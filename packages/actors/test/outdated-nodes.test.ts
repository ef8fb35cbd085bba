import { expect, it } from "vitest";
import { missingMethods, outdatedNodes } from "../src/identity/outdated-nodes.js";

const node = (name: string, methods: string, more = {}) => ({
	name,
	instance: name,
	address: "tcp://127.0.0.1:1",
	draining: false,
	taints: [],
	threads: 1,
	functions: new Set([
		"app/Room",
		"app/RoomList#all",
		...(methods.match(/\w+/g) ?? []).map((one) => `app/Room#${one}`),
	]),
	...more,
});
const PROGRAM = node("self", "", { address: "" });
const outdated = (...others: ReturnType<typeof node>[]) => outdatedNodes([PROGRAM, ...others], "app/Room", new Map());

it("a node is outdated only if another has all its methods and more", () => {
	expect(outdated(node("a", "say"), node("b", "say count"))).toEqual(["a"]);
	expect(outdated(node("a", "say"), node("b", "say"))).toEqual([]);
	expect(outdated(node("a", "say leave"), node("b", "say count list"))).toEqual([]);
});

it("a node with another entry is avoided, although it could load the class", () => {
	expect(outdatedNodes([node("self", ""), node("a", "say"), node("b", "")], "app/Room", new Map())).toEqual([
		"self",
		"b",
	]);
	expect(outdated(node("a", ""), node("b", ""))).toEqual([]);
});

it("a newer node that takes no actors does not count", () => {
	for (const more of [
		{ draining: true },
		{ threads: 0 },
		{ address: "" },
		{ taints: [{ key: "skein/unschedulable" }] },
	])
		expect(outdated(node("a", "say"), node("b", "say count", more))).toEqual([]);
});

it("methods that a node offers later count", () => {
	const nodes = [node("a", "say"), node("b", "say")];
	expect(outdated(...nodes)).toEqual([]);
	nodes[1]!.functions.add("app/Room#count");
	expect(outdated(...nodes)).toEqual(["a"]);
});

/** Each release is the code of a node and the time of its start. The nodes are called a, b, c and so on. */
function outdatedAmong(releases: [code: number, startedAt: number][], last = {}): string[] {
	const nodes = releases.map((_, at) => node("abcd"[at]!, "say", at === releases.length - 1 ? last : {}));
	const known = new Map(releases.map(([code, startedAt], at) => [nodes[at]!.name, { code, startedAt }]));
	return outdatedNodes([PROGRAM, ...nodes], "app/Room", known);
}

it("of releases with the same methods, the one whose oldest node started last is the newest (U2)", () => {
	const [old, next] = [7, 3];
	const first: [number, number] = [old, 1];
	expect(outdatedAmong([first, [old, 2]])).toEqual([]);
	expect(outdatedAmong([first, [next, 2]])).toEqual(["a"]);
	expect(outdatedAmong([first, [next, 2], [old, 3]])).toEqual(["a", "c"]);
	expect(outdatedAmong([first, [next, 2]], { draining: true })).toEqual([]);
	// A later start does not outweigh a missing method.
	expect(outdatedAmong([first, [next, 2]], { functions: new Set(["app/Room#say", "app/Room#count"]) })).toEqual(["a"]);
	expect(
		outdatedAmong([[old, 3], first, [next, 0]], { functions: new Set(["app/Room#say", "app/Room#count"]) }),
	).toEqual(["a", "b"]);
});

it("a node lacks the methods that others offer, unless it names none", () => {
	const nodes = [node("self", ""), node("a", "say"), node("b", "say count"), node("lazy", "")];
	expect(["a", "b", "lazy"].map((name) => missingMethods(nodes, "app/Room", name))).toEqual([["count"], [], []]);
});
