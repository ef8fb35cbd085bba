// Tests how many replicas a new stream gets while a cluster of NATS servers reports too few peers.
import type { NatsConnection } from "@nats-io/transport-node";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { replicated } from "../src/service/jetstream-requests.js";

/** A cluster that refuses three replicas for so many milliseconds. Its `create` resolves with the number of replicas. */
function createCluster(lacksPeersMs: number) {
	const clock = createVirtualClock();
	const until = clock.now() + lacksPeersMs;
	const connection = { info: { cluster: "c", version: "2.11.0" } } as NatsConnection;
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => warn.mockRestore());
	const add = async (copies: number): Promise<number> => {
		if (copies === 1 || clock.now() >= until) return copies;
		throw Object.assign(new Error("no suitable peers for placement"), { name: "JetStreamApiError", code: 10_005 });
	};
	async function create(): Promise<{ copies: number; waitedMs: number }> {
		const start = clock.now();
		let copies = 0;
		const created = replicated(connection, add, clock).then((count) => (copies = count));
		for (;;) {
			await new Promise(setImmediate);
			if (copies > 0 || clock.now() - start > 60_000) return { copies: await created, waitedMs: clock.now() - start };
			clock.advance(100);
		}
	}
	return { create, warn };
}

it("a stream gets three replicas if the cluster lacks peers only for a moment", async () => {
	const { create, warn } = createCluster(3_000);
	expect((await create()).copies).toBe(3);
	expect(warn).not.toHaveBeenCalled();
});

it("streams of a smaller cluster get one replica, with one wait and one warning", async () => {
	const { create, warn } = createCluster(Number.POSITIVE_INFINITY);
	expect((await create()).copies).toBe(1);
	expect(await create()).toEqual({ copies: 1, waitedMs: 0 });
	expect(warn.mock.calls.map(([message]) => message)).toEqual([expect.stringContaining("--replicas 3")]);
});
