// Tests calls with different priorities on nodes with little capacity: no less important call may overtake a waiting call
// and take capacity that it could have used. Dispatchers, ledgers and links are the real ones, and a seed decides what
// happens next.
import { registerFunction } from "@skein/registry";
import { createScheduler } from "@skein/scheduler";
import * as fc from "fast-check";
import { afterEach, expect, it, vi } from "vitest";
import { CountedCall, SimulatedCluster, type SimulatedNode } from "../simulated-cluster.js";

const ID = "simulated/by-priority";
registerFunction((number: number) => number, { id: ID });

afterEach(() => void vi.restoreAllMocks());
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const step = fc.oneof(
	{
		weight: 5,
		arbitrary: fc.record({
			kind: fc.constant("spawn" as const),
			at: fc.nat(1),
			priority: fc.integer({ min: -1, max: 2 }),
			slots: fc.integer({ min: 1, max: 2 }),
			/** How many calls the caller makes one after the other, each after the one before has ended. */
			chain: fc.nat(3),
		}),
	},
	{ weight: 6, arbitrary: fc.record({ kind: fc.constantFrom("to" as const, "fro" as const), at: fc.nat(1_000) }) },
	{ weight: 6, arbitrary: fc.record({ kind: fc.constantFrom("start" as const, "end" as const), at: fc.nat(1_000) }) },
	{ weight: 2, arbitrary: fc.record({ kind: fc.constant("turn" as const), at: fc.nat(1) }) },
);

it("a call does not take the slot that a more important one waits for, whatever happens", async () => {
	const judge = createScheduler();
	await fc.assert(
		fc.asyncProperty(fc.array(step, { minLength: 30, maxLength: 120 }), async (steps) => {
			const cluster = new SimulatedCluster(["a", "b"], (number) => number, { slots: 2 }, ["p", "q"]);
			await cluster.join();
			const calls = new Map<CountedCall, SimulatedNode>();
			const inversions: string[] = [];
			// A call that was refused three times in a row waits for a short time, which is allowed.
			vi.spyOn(CountedCall.prototype, "enterLink").mockImplementation(function (this: CountedCall, ...entering) {
				const program = calls.get(this);
				for (const [other, owner] of calls) {
					if (owner !== program || other.phase !== "pending" || other.priority <= this.priority) continue;
					if (other.extras.refusals >= 3 || !judge.place(other.plan.request, owner.membership.view).ok) continue;
					inversions.push(`${this.priority} before ${other.priority} on ${entering[1].peer.name}`);
				}
				Object.getPrototypeOf(CountedCall.prototype).enterLink.apply(this, entering);
			});
			let made = 0;
			const spawn = (who: SimulatedNode, priority: number, slots: number, chain: number): void => {
				made += 1;
				const call = cluster.spawn(ID, made, { priority, resources: { slots } }, who, undefined, (one) =>
					calls.set(one, who),
				);
				if (chain > 0) void call.handle.then(() => spawn(who, priority, slots, chain - 1));
			};
			for (const one of steps) {
				const link = cluster.links[one.at % cluster.links.length]!;
				const { pool } = cluster.nodes[one.at % 2]!;
				if (one.kind === "spawn") spawn(cluster.programs[one.at]!, one.priority, one.slots, one.chain);
				else if (one.kind === "to") link.other.deliver(3);
				else if (one.kind === "fro") link.deliver(3);
				else if (one.kind === "start") pool.start();
				else if (one.kind === "end") pool.end(one.at);
				else {
					cluster.clock.advance(5);
					await turn();
				}
			}
			const isDone = (): boolean => [...calls.keys()].every(({ phase }) => phase === "done");
			for (let round = 0; round < 500 && !isDone(); round += 1) {
				for (const link of cluster.links) {
					link.other.deliver(100);
					link.deliver(100);
				}
				for (const { pool } of cluster.nodes) {
					pool.start();
					pool.end(round);
				}
				cluster.clock.advance(20);
				await turn();
			}
			expect(inversions).toEqual([]);
			expect(isDone()).toBe(true);
			cluster.close();
		}),
		{ seed: 20_261_121, numRuns: 100 },
	);
});
