import { expect, it } from "vitest";
import { outdatedNodes } from "../src/identity/outdated-nodes.js";

const node = (name: string, methods: string, more = {}) => ({
	name,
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
const outdated = (...others: ReturnType<typeof node>[]) => outdatedNodes([node("self", ""), ...others], "app/Room");

it("a node is outdated only if another has all its methods and more", () => {
	expect(outdated(node("a", "say"), node("b", "say count"), node("lazy", ""))).toEqual(["a"]);
	expect(outdated(node("a", "say"), node("b", "say"))).toEqual([]);
	expect(outdated(node("a", "say leave"), node("b", "say count list"))).toEqual([]);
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
