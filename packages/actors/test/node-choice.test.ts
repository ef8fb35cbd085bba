import { type NodeView, SkeinError, wait } from "@skein/kernel";
import type { PlacerOptions } from "@skein/runtime/seam";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { NodeChoice } from "../src/identity/node-choice.js";
import { NodeNames } from "../src/identity/node-names.js";
import { refusalError } from "../src/state/store-refusals.js";

type Answer = "takes" | "full" | "other store" | "too old";

/** The scheduler tries the nodes in the order of `answers`. The test may change them. */
function setUp(answers: Record<string, Answer>, outdated: string[] = []) {
	const clock = createVirtualClock();
	const view = (name: string) => ({ name, instance: name, address: name, labels: {}, taints: [], draining: false });
	const runtime = { clock, nodes: () => Object.keys(answers).map(view) as unknown as NodeView[] };
	const choice = new NodeChoice(runtime, new NodeNames(runtime as never, "find"), { outdated: async () => outdated });
	const asked: string[] = [];
	const place = async ({ exclude = [], pendingTimeout = 60_000 }: PlacerOptions): Promise<string> => {
		const node = Object.keys(answers).find((name) => !exclude.includes(name) && answers[name] !== "full");
		if (node === undefined) {
			await wait(clock, pendingTimeout as number);
			throw new SkeinError("SKEIN_PENDING_TIMEOUT", "no node accepted it");
		}
		asked.push(node);
		if (answers[node] === "takes") return node;
		if (answers[node] === "other store") throw refusalError({ message: "another store", refusedBy: node });
		throw new SkeinError("SKEIN_ACTOR_STATE_FORMAT", "too old", { details: { stored: 2, expected: 1, node } });
	};
	/** Resolves with the node or the message of the error, and the milliseconds that it took. */
	const activate = async (): Promise<[string, number]> => {
		const start = clock.now();
		let result: string | undefined;
		void choice
			.activate({ id: "app/Cart\nann", module: undefined, isMissed: false }, place)
			.catch((error: Error) => error.message)
			.then((answer) => (result = answer));
		for (;;) {
			await new Promise(setImmediate);
			if (result !== undefined) return [result, clock.now() - start];
			clock.step(Number.POSITIVE_INFINITY);
		}
	};
	return { clock, asked, activate };
}

it("tries the other nodes after each kind of refusal, and remembers only those because of the store (N2, N3)", async () => {
	const { asked, activate } = setUp({ a: "other store", b: "too old", c: "takes" });
	expect([await activate(), await activate()]).toEqual([
		["c", 0],
		["c", 0],
	]);
	expect(asked).toEqual(["a", "b", "c", "b", "c"]);
});

it("does not wait because of a refusal that is stale (N3)", async () => {
	const answers: Record<string, Answer> = { a: "other store", b: "takes" };
	const { activate } = setUp(answers);
	await activate();
	Object.assign(answers, { a: "takes", b: "full" });
	expect(await activate()).toEqual(["a", 100]);
});

it("asks a node again as soon as the last node with the cluster's store has left (N4)", async () => {
	const answers: Record<string, Answer> = { a: "other store", b: "full" };
	const { clock, activate } = setUp(answers);
	clock.schedule(250, () => {
		delete answers.b;
		answers.a = "takes";
	});
	expect(await activate()).toEqual(["a", 300]);
});

it("falls back to an outdated node, and fails with the refusal if no node takes the actor (N1, N2)", async () => {
	expect(await setUp({ a: "takes", b: "full" }, ["a"]).activate()).toEqual(["a", 2_000]);
	expect(await setUp({ a: "too old", b: "full" }).activate()).toEqual(["too old", 5_000]);
});
