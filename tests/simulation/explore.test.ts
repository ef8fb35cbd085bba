// Tests `explore` of `skein/testing` with programs that have a mistake, and with the same programs without it.
import { scrypt } from "node:crypto";
import { open, readFile } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createGzip, gzip } from "node:zlib";
import { actor, actorOf, actorState, currentTask, distributed, place, spawnFn } from "skein";
import { durable, sleep, step, waitFor } from "skein/durable";
import { sleep as sleepInPlace } from "skein/sync";
import { type ExploreOptions, explore, type World } from "skein/testing";
import { expect, it, vi } from "vitest";
import { runCommand } from "../support/run-command.js";
import { CLI } from "../support/start-node.js";
import { errorOf, nobodyPaysTwice, sell, sellOnce } from "./shop.js";

it("finds a payment that is made twice, and its message repeats the run", async () => {
	const { message } = await errorOf(nobodyPaysTwice(sell, { runs: 2_000 }));
	const lines = message.split("\n");
	expect(lines[0]).toBe("expected 2 to be 1 // Object.is equality");
	expect(lines[2]).toMatch(/^Run \d+ of 2,000 failed\.$/);
	const [, seed = ""] = /^Run it again: SKEIN_TEST_SEED=(\S+) npx vitest -t "finds a payment .*"$/.exec(lines[3]!)!;
	expect(lines.slice(5).map((line) => line.replace(/node-\d/, "a node"))).toEqual([
		'  1  a node runs step "charge" of sell, which calls bank.charge',
		"  2  a node is killed before the result is stored",
		'  3  a node runs step "charge" of sell again, which calls bank.charge again',
		`Replay the same faults on real nodes: npx skein cluster chaos --replay ${seed}`,
	]);
	vi.stubEnv("SKEIN_TEST_SEED", seed);
	const again = await errorOf(nobodyPaysTwice(sell, {})).finally(() => vi.unstubAllEnvs());
	expect(again.message.split("\n").slice(4)).toEqual(lines.slice(4));
});

it("finds nothing when the bank deduplicates the payment", () =>
	nobodyPaysTwice(sellOnce, { runs: Number(process.env.SKEIN_TEST_EXPLORE_RUNS ?? 20) }));

/** What the functions below have done. Modules are shared by all nodes and runs. */
const log: string[] = [];
let bank: { charge(attempt: number): Promise<unknown> };

const remember = distributed({ idempotent: true, retries: 9 }, async () => void log.push("run"));

it("says that a module keeps something between runs", async () => {
	const program = async (): Promise<void> => {
		await spawnFn(remember);
		expect(log.length).toBeLessThan(4);
	};
	const { message } = await errorOf(explore(program));
	expect(message).toContain("a module of the program keeps state between runs");
});

const readHere = distributed({ idempotent: true, retries: 9 }, async (): Promise<string> => {
	const text = await readFile(import.meta.filename, "utf8");
	return text.slice(0, 2);
});

it("warns of a failure that only its first run has", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	let runs = 0;
	await explore(() => expect(++runs, "the cache is empty").toBeGreaterThan(1), { runs: 1 });
	expect(warn.mock.calls).toEqual([
		[expect.stringMatching(/run 1 failed, but passed when it was repeated.*the cache is empty/s), expect.anything()],
	]);
});

it("waits for a file, and names it when the run fails", async () => {
	const program = async (): Promise<void> => {
		const begin = Date.now();
		expect(await spawnFn(readHere)).toBe("//");
		expect(Date.now() - begin).toBeLessThan(10_000);
		throw new Error("as planned");
	};
	const { message } = await errorOf(explore(program));
	expect(message).toMatch(/^as planned\n/);
	expect(message).toMatch(/because the program uses a file in explore\.test\.ts:\d+\./);
});

/** Returns a function that occupies the threads of libuv. Simulated time does not wait for streams that are older than the run. */
function prepareBusyPool(): () => void {
	const streams = Array.from({ length: 4 }, () => createGzip().resume());
	return () => {
		for (const stream of streams) stream.write(new Uint8Array(10_000_000));
	};
}

it("holds simulated time while a whole file is read", async () => {
	const occupyPool = prepareBusyPool();
	const program = async (): Promise<void> => {
		occupyPool();
		const start = performance.now();
		await readFile(import.meta.filename);
		expect(performance.now() - start).toBeLessThan(10);
	};
	await explore(program, { runs: 1 });
});

it("holds simulated time while a file is closed", async () => {
	const occupyPool = prepareBusyPool();
	const program = async (): Promise<void> => {
		const file = await open(import.meta.filename);
		occupyPool();
		const start = performance.now();
		await file.close();
		expect(performance.now() - start).toBeLessThan(10);
	};
	await explore(program, { runs: 1 });
});

it.each([
	["scrypt", () => promisify(scrypt)("password", "salt", 64)],
	["Web Crypto", () => crypto.subtle.digest("SHA-256", new Uint8Array(20_000_000))],
	["zlib", () => promisify(gzip)(new Uint8Array(20_000_000))],
])("holds simulated time during a job of %s", (_, work) =>
	explore(
		async () => {
			const start = performance.now();
			await work();
			expect(performance.now() - start).toBeLessThan(10);
		},
		{ runs: 1 },
	),
);

it("names a job of crypto when the run fails", async () => {
	const program = async (): Promise<void> => {
		await new Promise((resolve) => scrypt("password", "salt", 8, resolve));
		throw new Error("as planned");
	};
	const { message } = await errorOf(explore(program));
	expect(message).toMatch(/because the program waits for crypto in explore\.test\.ts:\d+\./);
});

const chargeWithRetries = distributed({ idempotent: true }, async (): Promise<void> => {
	const { attempt } = currentTask();
	await step("charge", () => bank.charge(attempt), { retries: 2 });
});

it("loses responses of a service where the program tries again", async () => {
	const program = async (world: World): Promise<void> => {
		bank = world.service("bank", { charge: async (attempt: number) => attempt });
		await (await durable().spawnFn(chargeWithRetries)).result();
		// When a node is lost, there is another attempt.
		const attempts = world.calls("bank.charge").map(([attempt]) => attempt);
		expect(attempts).toEqual([...new Set(attempts)]);
	};
	const { message } = await errorOf(explore(program, { runs: 1_000 }));
	expect(message).toMatch(
		/runs step "charge" of chargeWithRetries, which calls bank\.charge; the reply of bank\.charge is lost/,
	);
});

const once = (program: (world: World) => Promise<void>, options: ExploreOptions = {}): Promise<void> =>
	explore(program, { ...options, runs: 1 });

const chargeLater = distributed(async (): Promise<void> => {
	await Promise.race([pause(200), sleepInPlace("200ms"), new Promise((resolve) => setTimeout(resolve, 200))]);
	log.push("goes on");
	await bank.charge(0);
});

it("what ran on a killed node stops there, even when the node starts again", () =>
	once(async (world) => {
		log.length = 0;
		bank = world.service("bank", { charge: async () => undefined });
		const lost = place().onNode("node-1").spawnFn(chargeLater);
		await pause(100);
		world.cluster.kill("node-1");
		world.cluster.restart("node-1");
		await expect(lost).rejects.toThrow();
		await pause(1_000);
		expect([log, world.calls("bank.charge")]).toEqual([[], []]);
		await place().onNode("node-1").spawnFn(chargeLater);
		expect([log, world.calls("bank.charge")]).toEqual([["goes on"], [[0]]]);
	}));

const sleepTwoMinutes = distributed({ idempotent: true }, (): Promise<void> => sleep("2m"));

it("time is simulated for all code, however it waits", () =>
	once(async () => {
		const begin = Date.now();
		await pause(60_000);
		await sleepInPlace("1m");
		await sleep("1m");
		await new Promise((resolve) => setTimeout(resolve, 60_000));
		await (await durable().spawnFn(sleepTwoMinutes)).result();
		expect(Math.floor((Date.now() - begin) / 60_000)).toBe(6);
	}));

const forever = distributed({ idempotent: true }, (): Promise<void> => waitFor("nothing"));

it("says what a program waits for that never ends", async () => {
	const program = async (): Promise<void> => (await durable().spawnFn(forever)).result();
	// An hour of one node is shorter than that of three.
	const { message } = await errorOf(once(program, { nodes: 1 }));
	expect(message).toContain(
		"has not finished after an hour of simulated time, and waits for the result of a durable call",
	);
});

@actor()
class Stock {
	readonly #sold = actorState(0);
	async sell(): Promise<string> {
		this.#sold.value += 1;
		await this.#sold.save();
		return `${this.#sold.value} on ${currentTask().node}`;
	}
}

it("actors live on the nodes", () =>
	once(async () => {
		expect(await actorOf(Stock, "tea").sell()).toMatch(/^1 on node-\d$/);
		expect(await actorOf(Stock, "tea").sell()).toMatch(/^2 on node-\d$/);
	}));

it("says what is wrong with an option, a service or a seed", async () => {
	expect((await errorOf(explore(() => undefined, { runs: 0 }))).message).toContain("runs must be a whole number of 1");
	const unknown = once(async (world) => void world.calls("bank.refund"));
	expect((await errorOf(unknown)).message).toContain('no service has a method "bank.refund"; the methods are none');
	vi.stubEnv("SKEIN_TEST_SEED", "xyz");
	const seed = await errorOf(explore(() => undefined)).finally(() => vi.unstubAllEnvs());
	expect(seed.message).toContain("SKEIN_TEST_SEED must be a seed");
});

const runScript = (program: string) =>
	runCommand(process.execPath, [
		CLI,
		"run",
		fileURLToPath(new URL("explore-script.ts", import.meta.url)),
		"--",
		program,
	]);

it.each(["durable", "pending", "restart"])(
	"lets a script end after its runs (%s)",
	{ timeout: 120_000 },
	async (program) => {
		expect(await runScript(program)).toMatchObject({ code: 0, stdout: "", stderr: "" });
	},
);

it("tells a script how to repeat its first run", { timeout: 120_000 }, async () => {
	expect((await runScript("wrong")).stdout).toBe(
		"wrong\n\nRun 1 of 5 failed, in which no node was lost.\nRun it again with the command that you gave.\n",
	);
});
