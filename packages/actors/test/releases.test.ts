import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { Releases } from "../src/identity/releases.js";

const respond = vi.hoisted(() => vi.fn<(node: string) => Promise<unknown>>());
vi.mock("@skein/runtime/seam", async (importOriginal) => ({
	...(await importOriginal<object>()),
	callAt: ({ node }: { node: string }) => ({ spawnFn: () => ({ outcome: () => respond(node) }) }),
}));

it.each(["cancelled", "threw"])(
	"asks a node again after a request has the status %s, without waiting",
	async (status) => {
		const clock = createVirtualClock();
		const view = (name: string) => ({ name, instance: name, address: name, taints: [], threads: 1, draining: false });
		const releases = new Releases({ clock, nodes: () => ["old", "new"].map(view), place: () => undefined } as never);
		const outdated = () => releases.outdated("app/Cart", undefined);
		respond.mockReset();
		respond.mockImplementation(async (node) =>
			node === "old" ? { status: "ok", value: { code: 1, startedAt: 1 } } : { status },
		);
		expect([await outdated(), await outdated()]).toEqual([[], []]);
		let release = (_: unknown): void => undefined;
		respond.mockReturnValue(new Promise((resolve) => (release = resolve)));
		clock.advance(5_000);
		expect([await outdated(), await outdated()]).toEqual([[], []]);
		release({ status: "ok", value: { code: 2, startedAt: 2 } });
		await new Promise(setImmediate);
		expect(await outdated()).toEqual(["old"]);
		expect(respond.mock.calls.flat()).toEqual(["old", "new", "new"]);
	},
);
