// Tests that options which have no effect are reported.
import { expect, it, onTestFinished, vi } from "vitest";
import { fromItems } from "../src/data.js";
import { actor, actorState, distributed, place, sendable, stopActor, supervise } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

const module = import.meta.url;

/** Expects one warning for each part of a message, and no others. */
async function expectWarnings(action: () => unknown, parts: readonly string[]): Promise<void> {
	const emit = vi.spyOn(process, "emitWarning").mockReturnValue();
	onTestFinished(() => emit.mockRestore());
	await action();
	const messages = emit.mock.calls.map(([message]) => String(message));
	expect(messages.map((one) => parts.find((part) => one.includes(part)) ?? one).sort()).toEqual(parts.toSorted());
}

it("warns of options in the wrong position", () =>
	expectWarnings(() => {
		distributed((() => 1) as never, { timeout: 5 } as never);
		actor({ timeout: 5 } as never, class Late {} as never);
	}, ["write distributed(options, fn)", "write actor(Late, options)"]));

it("warns of unknown fields inside options", () => {
	const options = {
		gpu: { count: 1, modle: "L4" },
		affinity: { require: {} },
		callAntiAffinity: { prefered: [] },
		tolerations: ["spot", { key: "spot", seconds: 5 }],
		topologySpread: [{ maxSkew: 1, labelSelector: {} }],
	} as object;
	return expectWarnings(() => {
		distributed({ id: "ignored/nested", module, ...options }, () => 1);
		sendable(class IgnoredMoney {}, { name: "money" } as never);
	}, ['"modle"', '"require"', '"prefered"', '"seconds"', '"labelSelector"', '"name"']);
});

it("warns of what actors, supervisors and shutdowns ignore", () =>
	expectWarnings(async () => {
		class Parent {
			ping(): void {}
		}
		class Room extends Parent {
			state = actorState(0, { verison: 2 } as never);
		}
		const restart = { limit: 1, within: "5s", backoff: "1s" };
		actor(Room, { id: "ignored/Room", module, restart, reentrant: ["ping", "pnig"] });
		await using cluster = createTestCluster({ nodes: 1 });
		await cluster.program.run(async () => {
			const room = place().withLogs().withLabels({ a: "b" }).spawnActor(Room);
			await room.ping();
			await stopActor(room, { drian: true } as never);
			const options = { stratgy: "oneForAll", children: { room: { actor: [Room], shutdwn: 1 } } };
			await Promise.all([supervise(options as never)].map(stopActor as never));
		});
		await Promise.all([cluster.runtimeOf("node-1")!.shutdown({ timeout: 1 } as never), cluster.advance("2s")]);
	}, [
		'"verison"',
		'"backoff"',
		'"pnig"',
		"withLogs()",
		"withLabels()",
		'"drian"',
		'"stratgy"',
		'"shutdwn"',
		'"timeout"',
	]));

it("a dataset refuses withLogs(), which would hide the output of its tasks", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	const same = distributed({ id: "ignored/same", module }, (rows: number[]) => rows);
	expect(() => fromItems([1]).mapBatches(same, { place: cluster.program.place().withLogs() })).toThrow("withLogs()");
});
