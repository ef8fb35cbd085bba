// Kills threads that write to a channel or read from it, at random moments. The long form of this test has more messages:
// SKEIN_TEST_KILLED_MESSAGES=100000000
import { createSeededRandom } from "@skein/testkit";
import { createRuntime, type Runtime, SkeinError } from "skein";
import { type ChannelOptions, channel, vector } from "skein/channels";
import { afterAll, beforeAll, expect, it } from "vitest";
import { COUNT, readNumbers, type Sheet, writeNumbers } from "../fixtures/killed-ends.js";

const MESSAGES = Number(process.env.SKEIN_TEST_KILLED_MESSAGES ?? 30_000);
/** In the long form, a thread is killed after each two million messages. */
const KILLS = Math.max(4, MESSAGES / 2_000_000);
const TIMEOUT_MS = 120_000 + MESSAGES / 10;
const of = vector("u32", 8);

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 4 } });
});
afterAll(() => runtime.shutdown());

const shared = (words: number) => new Int32Array(new SharedArrayBuffer(4 * words));

it.each<[string, number, Pick<ChannelOptions<Uint32Array>, "slots" | "producers" | "consumers">]>([
	["two writers and two readers", 2, { slots: 4096 }],
	["two writers and two readers of a channel that grows", 2, { slots: { min: 4, max: 512 } }],
	["one writer and one reader", 1, { slots: 64, producers: "one", consumers: "one" }],
])(
	"%s, killed at random: no message is torn, duplicated or out of order",
	{ timeout: TIMEOUT_MS },
	async (name, ends, options) => {
		const messages = channel(`memory://${name}`, { of, ...options });
		const sheet: Sheet = { total: MESSAGES, counts: shared(3), seen: shared(Math.ceil(MESSAGES / 32)) };
		const running = new Set<{ readonly does: typeof writeNumbers; kill(): void }>();
		let started = 0;
		const killed = { writers: 0, readers: 0 };

		/** Starts the function again whenever it was killed, or when its side is not free yet. */
		const keep = async (does: typeof writeNumbers): Promise<void> => {
			for (;;) {
				const task = runtime.spawnBlocking(does, messages, started++, sheet);
				const one = { does, kill: () => task.kill() };
				running.add(one);
				try {
					return await task;
				} catch (error) {
					const code = error instanceof SkeinError ? error.code : error;
					expect(["SKEIN_TASK_CANCELLED", "SKEIN_TASK_LOST", "SKEIN_CHANNEL_OCCUPIED"]).toContain(code);
				} finally {
					running.delete(one);
				}
			}
		};
		const reading = Array.from({ length: ends }, () => keep(readNumbers));
		const writing = Array.from({ length: ends }, () => keep(writeNumbers));

		const random = createSeededRandom(1);
		const moments = Array.from({ length: KILLS }, () => random.next() * 0.9 * MESSAGES).sort((a, b) => a - b);
		for (const [i, moment] of moments.entries()) {
			await expect
				.poll(() => Atomics.load(sheet.counts, COUNT.read), { interval: 5, timeout: TIMEOUT_MS })
				.toBeGreaterThan(moment);
			// Writers and readers take turns. Near the end, all writers may have finished.
			const same = [...running].filter(({ does }) => does === (i % 2 === 0 ? writeNumbers : readNumbers));
			const all = same.length > 0 ? same : [...running];
			const victim = all[Math.floor(random.next() * all.length)]!;
			killed[victim.does === writeNumbers ? "writers" : "readers"] += 1;
			victim.kill();
		}
		await Promise.all(writing);
		messages.close();
		await Promise.all(reading);

		// Who is killed loses at most the message that it was writing or reading, or does not count it any more.
		const [, sent, read] = sheet.counts;
		expect(killed.writers + killed.readers).toBe(moments.length);
		expect(read).toBeLessThanOrEqual(sent! + killed.writers);
		expect(read).toBeGreaterThanOrEqual(sent! - killed.readers);
		const found = `${name}: ${sent} sent, ${read} read, killed: ${killed.writers} writers, ${killed.readers} readers`;
		if (MESSAGES >= 1_000_000) console.log(found);
	},
);
