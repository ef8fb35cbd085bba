// Tests the creation of a stream in a cluster of NATS servers that reports too few peers, or in which another client creates it too.
import type { NatsConnection } from "@nats-io/transport-node";
import { realClock } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { createShared, hedged, replicated } from "../src/service/jetstream-requests.js";

const connectToCluster = () => ({ info: { cluster: "c", version: "2.11.0" } }) as NatsConnection;

/** A cluster that refuses three replicas for so many milliseconds. Its `create` resolves with the number of replicas. */
function createCluster(lacksPeersMs: number) {
	const clock = createVirtualClock();
	const until = clock.now() + lacksPeersMs;
	const connection = connectToCluster();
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

it.each([
	{ name: "JetStreamApiError", code: 10_058 },
	{ name: "StreamNotFoundError", code: 10_059 },
])("a creation that fails with error $code gets one more attempt", async (fields) => {
	const error = Object.assign(new Error("lost the race"), fields);
	const create = vi.fn().mockRejectedValue(error).mockRejectedValueOnce(error).mockResolvedValueOnce("stream");
	expect(await createShared(connectToCluster(), create)).toBe("stream");
	await expect(createShared(connectToCluster(), create)).rejects.toBe(error);
	expect(create).toHaveBeenCalledTimes(4);
});

it.each(["resolve", "reject"] as const)(
	"a request is repeated with backoff until the first attempt does %s",
	async (end) => {
		const clock = createVirtualClock();
		const schedule = vi.spyOn(realClock, "schedule").mockImplementation((...args) => clock.schedule(...args));
		onTestFinished(() => schedule.mockRestore());
		const first = Promise.withResolvers<string>();
		const request = vi.fn(() => new Promise<string>(() => undefined)).mockReturnValueOnce(first.promise);
		const outcome = hedged(connectToCluster(), request);
		clock.advance(2_000);
		first[end]("late");
		await expect(outcome)[`${end}s`].toBe("late");
		clock.advance(60_000);
		expect(request).toHaveBeenCalledTimes(4);
	},
);
