// Tests what the store has of reminders.
import { actor, actorOf, createRuntime, currentActor } from "skein";
import type { StateStore, StoredState } from "skein/extend";
import { expect, it, onTestFinished } from "vitest";

@actor()
class Bell {
	#rings = 0;
	async set(): Promise<void> {
		await currentActor<Bell>().remind("ring", "30d");
	}
	ring(): void {
		this.#rings += 1;
	}
	rings(): number {
		return this.#rings;
	}
}

it("a reminder is stored without a path of the machine, and one in the format of 0.3.0 fires", async () => {
	const saved = new Map<string, StoredState>();
	const store: StateStore = {
		load: async (name) => saved.get(name),
		async save(name, bytes, revision) {
			if ((saved.get(name)?.revision ?? 0) !== revision) return undefined;
			saved.set(name, { bytes, revision: revision + 1 });
			return revision + 1;
		},
		delete: async (name) => saved.delete(name),
		close: async () => undefined,
	};
	const first = await createRuntime({ pool: { threads: 1 }, actors: { store } });
	await first.run(() => actorOf(Bell, "ann").set());
	await first.shutdown();
	const [name, { bytes }] = [...saved].find(([name]) => name.startsWith("remindersbucket"))!;
	const end = bytes.indexOf(10);
	const [reminder] = JSON.parse(Buffer.from(bytes.subarray(0, end)).toString()).reminders;
	expect(reminder.module).toMatch(/^\.\/[\w./-]*reminder-formats\.test\.ts/);
	expect(JSON.stringify(reminder)).not.toContain(process.cwd());

	saved.delete(name);
	const table = `reminders${Number(name.slice("remindersbucket".length)) % 64}`;
	const head = { version: 1, reminders: [{ ...reminder, due: 1, module: "file:///srv/old-release/bell.js" }] };
	saved.set(table, { bytes: Buffer.concat([Buffer.from(JSON.stringify(head)), bytes.subarray(end)]), revision: 1 });
	const second = await createRuntime({ pool: { threads: 1 }, actors: { store } });
	onTestFinished(() => second.shutdown());
	await expect.poll(() => second.run(() => actorOf(Bell, "ann").rings()), { timeout: 30_000 }).toBe(1);
	await expect.poll(() => saved.has(table), { timeout: 30_000 }).toBe(false);
});
