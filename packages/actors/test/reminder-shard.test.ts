// Tests shards of reminders whose store has records that cannot be read.
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { warn } from "../src/reminders/reminder-delivery.js";
import { nameOfIndex, nameOfPage, pageOf } from "../src/reminders/reminder-record.js";
import { ReminderShard, type ShardOptions } from "../src/reminders/reminder-shard.js";
import { StoredReminders } from "../src/reminders/stored-reminders.js";
import { openMemoryStore } from "../src/state/open-store.js";

// It registers functions whose ids the installed package has taken.
vi.mock("../src/reminders/reminder-delivery.js", () => ({ RETRY_DELAY_MS: 5_000, warn: vi.fn() }));

const actor = "shop/Cart\nann";
const page = pageOf(actor);

it.each([
	[nameOfIndex(page.shard), ["version 1"]],
	[nameOfPage(page), ["version 1"]],
	["reminders", []],
])(
	"unreadable records whose names begin with %s cause one warning, and hold up no other (R4)",
	async (broken, early) => {
		const store = openMemoryStore(`memory:${broken}`);
		const stored = new StoredReminders(async () => store);
		const reminder = { actor, due: 5, args: new Uint8Array() };
		await stored.set({ ...reminder, method: "renew", number: "version 1" }, 1);
		await stored.set({ ...reminder, method: "tidy", number: "version 2" }, 2);
		const load = store.load.bind(store);
		const damaged = vi
			.spyOn(store, "load")
			.mockImplementation((name) => (name.startsWith(broken) ? Promise.reject(new Error("damaged")) : load(name)));
		const [clock, fired] = [createVirtualClock(), [] as string[]];
		const options: ShardOptions = {
			stored,
			clock,
			failing: new Set(),
			self: () => "node",
			owns: () => true,
			mayFire: () => true,
			onHandover: async () => undefined,
			deliver: async ({ number }) => void fired.push(number),
		};
		vi.mocked(warn).mockClear();
		for (const shard of [page.shard, page.shard + 1].map((number) => new ReminderShard(number, options))) {
			onTestFinished(() => shard.drain());
			shard.poll();
		}
		const pass = async (): Promise<void> => {
			for (let polls = 0; polls < 6; polls += 1) {
				// The store is in memory, so a poll is over within this turn of the event loop.
				await new Promise(setImmediate);
				clock.advance(5_000);
			}
		};
		await pass();
		expect(fired).toEqual(early);
		expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(`record ${broken}.*: damaged`));
		damaged.mockRestore();
		await pass();
		expect([fired, options.failing.size]).toEqual([["version 1", "version 2"], 0]);
	},
);
