/** Runs the statements of the SQL store in simulated time. */
import { nextTurn } from "@skein/kernel";
import { createSeededRandom, createVirtualClock } from "@skein/testkit";
import { RunMemory } from "../../src/sqlite/run-memory.js";
import { StoreConnection } from "../../src/store-connection.js";
import type { FakeNode } from "./fake-node.js";
import { DAY, StoreUnderTest } from "./store-under-test.js";

export const START = Date.parse("2030-01-01T00:30:00Z");

/** Time moves in jumps, in which no lease can be renewed. */
const NO_LEASE = 10_000 * DAY;

/** Moves the time, and resolves when the node has done what was due. */
type Pass = (milliseconds: number, node?: FakeNode) => Promise<void>;

export function simulate(
	test: (world: StoreUnderTest, pass: Pass) => Promise<void>,
	keep = 7 * DAY,
	lease = NO_LEASE,
): Promise<void> {
	const time = createVirtualClock();
	const memory = new RunMemory({ now: () => START + time.now(), lease, keep });
	const world = new StoreUnderTest(
		(clock) => new StoreConnection({ clock, random: createSeededRandom(1), connect: () => memory.open(clock) }),
		time,
	);
	const pass: Pass = async (milliseconds, node) => {
		// An exchange that is in flight sets the node's next timer.
		await node?.store.setDrained(false);
		time.stall(milliseconds);
		do {
			time.stall(0);
			await node?.store.setDrained(false);
			await new Promise<void>((resolve) => nextTurn(resolve));
		} while (time.next <= time.now());
	};
	return world.run(() => test(world, pass));
}
