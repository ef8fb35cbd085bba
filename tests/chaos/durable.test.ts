/**
 * Kills callers, nodes and the server of durable calls at random, from a seed; in a directory, each process writes itself.
 * With PostgreSQL, nodes and the server are also frozen, and nodes restarted. Each stored call must have exactly one
 * result. A fifth of them have a race, a call of their own and a signal. `npm run chaos -- --seed 7 --seconds 120` runs it for longer.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { createSeededRandom, startNatsServer, startPostgres } from "@skein/testkit";
import { createRuntime } from "skein";
import { durableRun } from "skein/durable";
import { expect, it, vi } from "vitest";
import { REGISTER } from "../support/start-node.js";
import { type ChaosEvent, readEvents } from "./chaos-log.js";
import { NodeVictim } from "./victims.js";

const SEED = Number(process.env.SKEIN_TEST_CHAOS_SEED ?? 7);
const SECONDS = Number(process.env.SKEIN_TEST_CHAOS_SECONDS ?? 10);
/** The run continues until there were so many calls. */
const CALLS = Number(process.env.SKEIN_TEST_CHAOS_CALLS ?? 100);
/** The milliseconds in which the last runs must end, also on a busy machine. */
const LAST_RUN_TIMEOUT = 90_000;
/** The highest number of broken promises that are printed. */
const SHOWN = 5;

const file = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

class Caller {
	child!: ChildProcess;
	readonly #start: () => ChildProcess;
	#starts = 0;

	constructor(name: string, directory: string, draw: () => number) {
		this.#start = () =>
			fork(file("./durable-caller.ts"), [name, String(draw()), directory, String(this.#starts++)], {
				cwd: file(".."),
				execArgv: ["--import", REGISTER],
				env: { ...process.env, SKEIN_POOL_THREADS: "0" },
				stdio: ["ignore", "inherit", "inherit", "ipc"],
			});
	}

	async start(): Promise<void> {
		this.child = this.#start();
		await once(this.child, "message");
	}

	async kill(): Promise<void> {
		const exited = once(this.child, "exit");
		this.child.kill("SIGKILL");
		await exited;
		await this.start();
	}

	async finish(): Promise<void> {
		const exited = once(this.child, "exit");
		this.child.send("stop");
		await exited;
	}
}

/** The runs of the calls that were stored, by what the calls are for. */
const storedIn = (directory: string): ReadonlyMap<string, string> =>
	new Map(readEvents(directory).flatMap((event) => (event.event === "stored" ? [[event.id, event.run] as const] : [])));

/** A race that a run has seen end must end the same in each attempt. */
function changedWinners(events: readonly ChaosEvent[]): string[] {
	const winners = new Map<string, string>();
	return events.flatMap((event) => {
		if (event.event !== "won") return [];
		const first = winners.get(event.id) ?? event.winner;
		winners.set(event.id, first);
		return first === event.winner ? [] : [`${event.id}: ${first} had won, and then ${event.winner}`];
	});
}

/** Checks the records of the attempts against the promises. */
function breachesOf(marks: readonly (ChaosEvent & { event: "marked" })[]): string[] {
	const tokens = marks.map(({ token }) => token);
	return new Set(tokens).size === tokens.length ? [] : ["two attempts had one token"];
}

it.for(["on a server", "in a folder", "in PostgreSQL"] as const)(
	`seed ${SEED}, ${SECONDS} s: every durable call %s has its result when processes are killed`,
	{ timeout: 1_000 * SECONDS + 600_000 },
	async (place, context) => {
		const nats = place === "on a server" ? await startNatsServer() : undefined;
		const postgres = place === "in PostgreSQL" ? await startPostgres() : undefined;
		const server = nats ?? postgres;
		if (server?.missing !== undefined) context.skip(server.missing);
		const directory = mkdtempSync(join(tmpdir(), "skein-chaos-"));
		const store = postgres?.uri ?? `file:${join(directory, "runs")}`;
		vi.stubEnv(nats === undefined ? "SKEIN_DURABLE_STORE" : "SKEIN_DURABLE_SERVER", server?.uri ?? store);
		vi.stubEnv("SKEIN_DURABLE_LEASE", "2s");
		const random = createSeededRandom(SEED);
		const nodes = ["a", "b"].map((name) => new NodeVictim(name, directory));
		const callers = ["x", "y"].map((name) => new Caller(name, directory, () => random.integer(2 ** 31)));
		const runtime = await createRuntime({
			pool: { threads: 0 },
			durable: nats === undefined ? { store } : { server: nats.uri },
		});
		try {
			await Promise.all([...nodes, ...callers].map((one) => one.start()));
			const start = performance.now();
			let accidents = 0;
			const anyNode = (): NodeVictim => nodes[random.integer(nodes.length)]!;
			const killNode = () => anyNode().kill(random.integer(500));
			const killCaller = () => callers[random.integer(callers.length)]!.kill();
			const killServer = async (): Promise<void> => {
				await server?.kill();
				await wait(random.integer(1_000));
				await server?.restart();
			};
			// Freezes last for up to one and a half leases.
			const turns = postgres && [
				killServer,
				() => anyNode().freeze(random.integer(3_000)),
				killNode,
				() => postgres.freeze(() => wait(random.integer(3_000))),
				killCaller,
				() => anyNode().restart(),
			];
			const isOver = (): boolean =>
				performance.now() - start >= 1_000 * SECONDS &&
				storedIn(directory).size >= CALLS &&
				accidents >= (turns?.length ?? 0);
			for (; !isOver(); accidents += 1) {
				await wait(random.integer(1_000));
				const draw = random.next();
				// Each kind happens once, and then they are drawn.
				if (turns !== undefined) await (turns[accidents] ?? turns[Math.floor(draw * turns.length)]!)();
				else if (draw < 0.5) await killNode();
				else await (draw < 0.8 || server === undefined ? killCaller() : killServer());
			}
			await Promise.all(callers.map((caller) => caller.finish()));
			const stored = storedIn(directory);
			const seconds = Math.round((performance.now() - start) / 1_000);
			const wrong: string[] = [];
			const check = async ([id, run]: readonly [string, string]): Promise<void> => {
				const result = runtime.run(() => durableRun(run).result()).catch(String);
				const returned = await Promise.race([result, wait(LAST_RUN_TIMEOUT, "no result", { ref: false })]);
				if (returned !== id) wrong.push(`${id}: ${String(returned)}`);
				if (returned !== id || !/[05]$/.test(id)) return;
				const steps = (await runtime.run(() => durableRun(run).journal())).filter(({ name }) => name === "token");
				if (steps.length !== 1) wrong.push(`${id}: a step is stored ${steps.length} times`);
			};
			await Promise.all([...stored].map(check));
			const events = readEvents(directory);
			const changed = changedWinners(events);
			const marks = events.flatMap((event) => (event.event === "marked" ? [event] : []));
			const begun = new Set(marks.map(({ id }) => id));
			const never = [...stored.keys()].filter((id) => !begun.has(id));
			console.log(
				`durable chaos ${place}: seed ${SEED}, ${seconds} s: ${stored.size} calls, ${accidents} accidents, ${marks.length - begun.size} extra attempts`,
			);
			expect(events.some(({ event }) => event === "won")).toBe(true);
			expect([...wrong, ...never, ...changed, ...breachesOf(marks)].slice(0, SHOWN)).toEqual([]);
		} finally {
			for (const { child } of callers) child?.kill("SIGKILL");
			await Promise.all(nodes.map((node) => node.end()));
			await runtime.shutdown();
			await server?.stop();
			vi.unstubAllEnvs();
			rmSync(directory, { recursive: true, force: true });
		}
	},
);
