/** An empty store for one test of the conformance suite, with its connections and nodes. */
import { randomUUID } from "node:crypto";
import { type Clock, realClock } from "@skein/kernel";
import { expect } from "vitest";
import { type RunHead, type RunStatus, runId } from "../../src/run-records.js";
import type { FoundRun, NewRun, RunQuery, RunStore } from "../../src/run-store.js";
import type { StoreTimes } from "../../src/sql/exchange.js";
import type { StoreConnection } from "../../src/store-connection.js";
import { valueBytes } from "../../src/stored-record.js";
import { type Attempt, bytesOf, FakeNode, FreezingClock, type NodeOptions, textOf, until } from "./fake-node.js";

export const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
export const FUNCTION = "shop/sell";
export const UNKNOWN = { code: "SKEIN_DURABLE_UNKNOWN" };
export const NO_RUN = runId("no run has this key");
/** A new signal that is never aborted. */
export const forever = (): AbortSignal => new AbortController().signal;

/** Declares a test that runs on each store. */
export type Declare = (
	name: string,
	test: (world: StoreUnderTest) => Promise<void>,
	times?: Partial<StoreTimes>,
) => void;

export interface RunOptions extends Partial<Omit<NewRun, "head" | "args">> {
	readonly head?: Partial<RunHead>;
	readonly args?: string | Uint8Array;
}

/** Without a key, the run gets one of its own. */
export function newRun(key?: string, { head, args = "", ...others }: RunOptions = {}): NewRun {
	const own = key === undefined ? ({ key: randomUUID(), hasOwnKey: true } as const) : { key };
	const whole: RunHead = { function: FUNCTION, retries: 0, ...own, ...head };
	const bytes = typeof args === "string" ? bytesOf(args) : args;
	return { id: runId(whole.key, whole.function), head: whole, args: bytes, delay: 0, aliases: [], ...others };
}

export class StoreUnderTest {
	/** The connection of a program, which claims no runs. */
	store!: RunStore;
	readonly #open: (clock: Clock) => StoreConnection;
	readonly #clock: Clock;
	readonly #connections: StoreConnection[] = [];
	readonly #nodes: FakeNode[] = [];

	constructor(open: (clock: Clock) => StoreConnection, clock: Clock = realClock) {
		this.#open = open;
		this.#clock = clock;
	}

	/** Runs the test, which fails if a node has got a warning. */
	async run(test: (world: StoreUnderTest) => Promise<void>): Promise<void> {
		try {
			this.store = await this.connect();
			await test(this);
			expect(this.#nodes.flatMap(({ warnings }) => warnings)).toEqual([]);
		} finally {
			await Promise.all(this.#nodes.map(({ claims }) => claims.stop()));
			await Promise.all(this.#connections.map((connection) => connection.close()));
		}
	}

	/** The connection of another process. */
	connect(): Promise<RunStore> {
		return this.#connection(this.#clock).use(async (store) => store, MINUTE);
	}

	async node(options: NodeOptions = {}): Promise<FakeNode> {
		const clock = new FreezingClock(this.#clock);
		const connection = this.#connection(clock);
		const node = new FakeNode(connection, await connection.use(async (store) => store, MINUTE), clock, options);
		this.#nodes.push(node);
		return node;
	}

	add(key?: string, options?: RunOptions): Promise<string> {
		return this.store.add(newRun(key, options));
	}

	/** Stores a run, and expects it to be the next one that the node begins. */
	async start(node: FakeNode, key?: string, options?: RunOptions): Promise<Attempt> {
		return this.expectNext(node, await this.add(key, options));
	}

	async expectNext(node: FakeNode, id: string): Promise<Attempt> {
		const attempt = await node.next();
		expect(attempt.id, `the node got the run with the key ${attempt.head.key}`).toBe(id);
		return attempt;
	}

	/** Shows that no run of that queue waits for the node, because a new one would have to wait for it. */
	async expectIdle(node: FakeNode, head: Partial<RunHead> = {}): Promise<void> {
		await (await this.start(node, undefined, { head })).complete();
		expect(node.claimed.map((run) => run.head.key)).toEqual([]);
	}

	/** Makes the durable call at a position of a run, as the engine does. */
	async call(parent: Attempt, position: number, key?: string, options: RunOptions = {}): Promise<string> {
		const own = key === undefined ? { key: `${FUNCTION} ${position} of ${parent.id}` } : {};
		const run = await this.add(key, { ...options, head: { ...own, parent: parent.id, ...options.head } });
		const isOwn = key === undefined && options.delay === undefined;
		await parent.write({ group: "call", name: position, bytes: valueBytes.ofResult({ run, isOwn }) });
		return run;
	}

	async status(id: string): Promise<RunStatus | undefined> {
		return (await this.store.find(id))?.status;
	}

	async reaches(id: string, status: RunStatus | undefined): Promise<void> {
		await until(async () => (await this.status(id)) === status);
	}

	/** The status and the result, with a space between them. */
	async end(id: string): Promise<string> {
		const { status, bytes } = await this.store.ended(id, forever());
		return `${status} ${textOf(bytes)}`.trim();
	}

	/** Reads all pages. */
	async list(status: RunQuery["status"], limit = 100): Promise<FoundRun[]> {
		const runs: FoundRun[] = [];
		let after: string | undefined;
		do {
			const page = await this.store.list({ status, limit, after });
			expect(page.runs.length).toBeLessThanOrEqual(limit);
			runs.push(...page.runs);
			after = page.next;
		} while (after !== undefined);
		return runs;
	}

	async ids(status: RunQuery["status"], limit?: number): Promise<string[]> {
		return (await this.list(status, limit)).map(({ id }) => id).sort();
	}

	#connection(clock: Clock): StoreConnection {
		const connection = this.#open(clock);
		this.#connections.push(connection);
		return connection;
	}
}
