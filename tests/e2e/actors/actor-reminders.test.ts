// Tests reminders of actors, in simulated time.
import { actor, actorOf, currentActor, type ReminderSchedule } from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { expect, it, vi } from "vitest";

/** What the subscriptions have done. */
let renewed: string[] = [];

@actor({ idleTimeout: "1m" })
class Subscription {
	readonly key: string;
	constructor(key: string) {
		this.key = key;
	}
	async start(delay: string | ReminderSchedule, plan: string): Promise<void> {
		await currentActor<Subscription>().remind("renew", delay, plan);
	}
	async list(): Promise<string[]> {
		return (await currentActor().reminders()).map(({ method, args }) => `${method} ${args}`);
	}
	async cancel(): Promise<void> {
		for (const reminder of await currentActor().reminders()) await reminder.cancel();
	}
	async renew(plan: string): Promise<void> {
		renewed.push(`${this.key} ${plan}`);
		if (plan === "refused" && renewed.length === 1) throw new Error("the bank is away");
		if (plan === "broken") throw new Error("always");
		if (plan === "slow") await new Promise((resolve) => setTimeout(resolve, 20_000));
	}
}

const NODES = ["node-1", "node-2", "node-3"];

function restartAll(cluster: TestCluster): void {
	for (const node of NODES) cluster.kill(node);
	for (const node of NODES) cluster.restart(node);
}

it("a method is called when its reminder is due, whatever has restarted meanwhile", async () => {
	renewed = [];
	await using cluster = createTestCluster({ nodes: 3, seed: 5 });
	await cluster.program.run(async () => {
		const ann = actorOf(Subscription, "ann");
		await ann.start("1d", "small");
		await ann.start("30d", "large");
		await actorOf(Subscription, "bob").start("30d", "basic");
		expect(await ann.list()).toEqual(["renew large"]);
	});
	restartAll(cluster);
	for (const node of NODES) cluster.skew(node, "29d");
	await cluster.advance("30s");
	expect(renewed).toEqual([]);
	for (const node of NODES) cluster.skew(node, "30d");
	await cluster.advance("30s");
	expect(renewed.toSorted()).toEqual(["ann large", "bob basic"]);
	expect(await cluster.program.run(() => actorOf(Subscription, "ann").list())).toEqual([]);
});

it("a reminder that was cancelled does not come", async () => {
	renewed = [];
	await using cluster = createTestCluster({ nodes: 2, seed: 6 });
	await cluster.program.run(async () => {
		await actorOf(Subscription, "ann").start("1m", "basic");
		await actorOf(Subscription, "ann").cancel();
		await expect(actorOf(Subscription, "ann").start("soon", "basic")).rejects.toThrow("is not a duration");
	});
	await cluster.advance("90s");
	expect(renewed).toEqual([]);
});

it("a method that throws an error is called again, and so is one whose node dies", async () => {
	renewed = [];
	const warned = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 3, seed: 7 });
	await cluster.program.run(() => actorOf(Subscription, "ann").start("1m", "refused"));
	await cluster.advance("62s");
	expect(renewed).toEqual(["ann refused", "ann refused"]);
	expect(warned.mock.calls.join()).toContain('"ann": the reminder for renew failed: the bank is away');
	await cluster.program.run(() => actorOf(Subscription, "bob").start("1m", "slow"));
	await cluster.advance("50s");
	await cluster.advance("15s");
	expect(renewed.slice(2)).toEqual(["bob slow"]);
	restartAll(cluster);
	await cluster.advance("90s");
	expect(renewed.slice(2)).toEqual(["bob slow", "bob slow"]);
	warned.mockRestore();
});

it("a node warns once if reminders have not reached their actor for a minute", async () => {
	renewed = [];
	using warned = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 1, seed: 7 });
	await cluster.program.run(() => actorOf(Subscription, "ann").start("10s", "basic"));
	cluster.kill("node-1");
	cluster.restart("node-1");
	await cluster.advance("5s");
	await cluster.program.changeNode("node-1", { addTaints: [{ key: "retired", effect: "NoSchedule" }] });
	await cluster.advance("50s");
	expect(warned.mock.calls.join()).not.toContain("have not reached");
	await cluster.advance("5m");
	expect(warned.mock.calls.join().match(/Subscription have not reached their actors.*?taint retired/g)).toHaveLength(1);
	await cluster.program.changeNode("node-1", { removeTaints: [{ key: "retired" }] });
	await cluster.advance("10s");
	expect(renewed).toEqual(["ann basic"]);
});

it("a repeating reminder keeps its times across restarts and errors, makes up for missed ones once, and can be cancelled", async () => {
	renewed = [];
	const warned = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 1, seed: 8 });
	const { program } = cluster;
	const count = (key: string): number => renewed.filter((one) => one.startsWith(key)).length;
	await program.run(async () => {
		await actorOf(Subscription, "ann").start({ every: "10s" }, "basic");
		await actorOf(Subscription, "bob").start({ every: "10s" }, "broken");
		// Simulated time starts at midnight in UTC.
		await actorOf(Subscription, "eve").start({ cron: "0 9 * * *", timeZone: "Europe/Berlin" }, "daily");
	});
	await cluster.advance("32s");
	// Bob's calls are at 10, 11, 15, 20, 21, 25, 30 and 31 s.
	expect([count("ann"), count("bob"), count("eve")]).toEqual([3, 8, 0]);
	await program.run(() => actorOf(Subscription, "bob").cancel());
	cluster.kill("node-1");
	cluster.skew("node-1", "8h");
	cluster.restart("node-1");
	await cluster.advance("5s");
	expect([count("ann"), count("bob"), count("eve")]).toEqual([4, 8, 1]);
	await cluster.advance("5s");
	expect([count("ann"), count("eve")]).toEqual([5, 1]);
	warned.mockRestore();
});

it("an invalid schedule is rejected with the reason", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const start = (when: unknown) => actorOf(Subscription, "ann").start(when as ReminderSchedule, "basic");
		await expect(start({ every: 0 })).rejects.toThrow("every must be at least 1 ms");
		await expect(start({ every: "1h", cron: "* * * * *" })).rejects.toThrow("is not a duration or a schedule");
		await expect(start({ cron: "0 25 * * *" })).rejects.toThrow('"25" is not a valid hour');
		await expect(start({ cron: "0 9 * * *", timeZone: "Mars" })).rejects.toThrow('unknown time zone "Mars"');
		expect(await actorOf(Subscription, "ann").list()).toEqual([]);
	});
});
