// Tests what nodes ask each other about tasks. The test plays the peers.
import type { Member, Membership } from "@skein/cluster";
import type { ControlMessage } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { ControlHandler } from "../src/engine/control-handler.js";

/** How many requests may wait for a response. */
const MAX_PENDING_QUERIES = 1_000;

function setUp(others: number) {
	const told: ControlMessage[] = [];
	const peers = Array.from(
		{ length: others },
		() => ({ connection: { tell: (message: ControlMessage) => void told.push(message) } }) as Member,
	);
	const clock = createVirtualClock();
	const controlHandler = new ControlHandler({
		clock,
		membership: () => ({ peers: () => peers }) as unknown as Membership,
		explain: () => undefined,
		change: () => undefined,
	});
	const answers: ControlMessage[] = [];
	const asker = { connection: { tell: (message: ControlMessage) => void answers.push(message) } } as Member;
	const ask = (request: number): boolean =>
		controlHandler.receive(asker, { kind: "explain", request, task: "c2cvq-1", relayed: false });
	return { clock, controlHandler, told, peers, answers, ask };
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it("limits the pending requests: others get an empty response at once (W49)", async () => {
	const { clock, told, answers, ask } = setUp(1);
	for (let request = 1; request <= MAX_PENDING_QUERIES + 5; request += 1) ask(request);
	await turn();
	expect(told).toHaveLength(MAX_PENDING_QUERIES);
	expect(answers).toEqual(
		Array.from({ length: 5 }, (_, i) => ({ kind: "explained", request: MAX_PENDING_QUERIES + 1 + i, text: "" })),
	);
	clock.advance(2_000);
	await turn();
	expect(answers).toHaveLength(MAX_PENDING_QUERIES + 5);
	ask(1);
	await turn();
	expect(told).toHaveLength(MAX_PENDING_QUERIES + 1);
});

it("passes on the first valid response, and ignores late ones (W49)", async () => {
	const { controlHandler, told, peers, answers, ask } = setUp(2);
	ask(7);
	const [first, second] = told.map((message) => (message as { request: number }).request);
	controlHandler.receive(peers[0]!, { kind: "explained", request: first!, text: "" });
	controlHandler.receive(peers[1]!, { kind: "explained", request: second!, text: "{}" });
	controlHandler.receive(peers[1]!, { kind: "explained", request: second!, text: "later" });
	await turn();
	expect(answers).toEqual([{ kind: "explained", request: 7, text: "{}" }]);
});

it("asks each node once for a task that nobody knows, however many nodes there are", async () => {
	const names = Array.from({ length: 20 }, (_, index) => `node-${index}`);
	let asked = 0;
	const handlers = new Map<string, ControlHandler>();
	for (const name of names) {
		const peers = names
			.filter((other) => other !== name)
			.map((other) => ({ name: other, connection: {}, offer: () => undefined }) as unknown as Member);
		const controlHandler = new ControlHandler({
			name,
			clock: createVirtualClock(),
			membership: () => ({ peers: () => peers }) as unknown as Membership,
			explain: () => undefined,
			change: () => undefined,
			questions: (node) => ({
				change: async () => undefined,
				callsRead: async () => 0,
				callsUnbegun: async () => [],
				explain(task, known, relayed) {
					asked += 1;
					return handlers.get(node)!.explainFor(task, known, relayed);
				},
			}),
		});
		handlers.set(name, controlHandler);
	}
	expect(await handlers.get("node-0")!.explain("c2cvq-1")).toBeUndefined();
	expect(asked).toBe(19);
});
