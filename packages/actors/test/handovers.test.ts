import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { Handovers } from "../src/topics/handovers.js";

vi.mock("../src/topics/handover-calls.js", () => ({ TAKE_PARKED_ID: "take", listParked: undefined }));
const asked = vi.hoisted((): string[] => []);
vi.mock("@skein/runtime/seam", async (importOriginal) => ({
	...(await importOriginal<object>()),
	// No node ever responds.
	callAt: ({ node }: { node: string }) => ({ spawnFn: () => ({ outcome: () => new Promise(() => asked.push(node)) }) }),
}));

it("an activation asks only the nodes that have announced its class, and all of them at once", async () => {
	const clock = createVirtualClock();
	const nodes = () => ["self", "a", "b", "c"].map((name) => ({ name, instance: name }));
	const runtime = { clock, nodes, place: () => undefined };
	const handovers = new Handovers(runtime as never, {} as never);
	handovers.expect("a", "app/Room\nann");
	handovers.expect("b", "app/Room\nbob");
	handovers.expect("c", "app/Feed\nann");
	const cart = handovers.takeOver("app/Cart\nann");
	expect(asked).toEqual([]);
	await cart;
	void handovers.takeOver("app/Room\neve");
	expect(asked).toEqual(["a", "b"]);
});

it("the late end of a subscription leaves that of the next activation, which has the same number in another thread", async () => {
	const runtime = { clock: createVirtualClock(), nodes: () => [{ name: "self", instance: "self" }] };
	const receivers = { add: vi.fn(), delete: vi.fn() };
	const handovers = new Handovers(runtime as never, receivers as never);
	const id = { actor: "app/Room\nann", topic: "ticks", number: 1 };
	const [killed, next] = [handovers.open(id), handovers.open(id)];
	handovers.closed(id, killed);
	await handovers.park(id);
	expect(receivers.delete).toHaveBeenCalledExactlyOnceWith(next);
});
