/** Opens the store on a NATS server of the test's own, and plays nodes that run no functions. */
import { connect } from "@nats-io/transport-node";
import { type Clock, realClock, realRandom } from "@skein/kernel";
import { startNatsServer } from "@skein/testkit";
import { expect, onTestFinished, type TestContext, vi } from "vitest";
import { openJetStream } from "../../src/jetstream/open-jetstream.js";
import { RunQueue } from "../../src/jetstream/run-queue.js";
import type { StreamStore } from "../../src/jetstream/stream-store.js";
import type { StreamName } from "../../src/jetstream/streams.js";
import { type RunHead, runId } from "../../src/run-records.js";
import type { ClaimedRun, NewRun, RunConsumer, RunStore } from "../../src/run-store.js";
import { StoreConnection } from "../../src/store-connection.js";

export const HOUR = 3_600_000;
export const NOTHING = new Uint8Array();
export const NEVER: AbortSignal = new AbortController().signal;

export interface Begun {
	readonly run: ClaimedRun;
	readonly token: number;
	/** That of the node. */
	readonly store: RunStore;
}

export interface TestNode {
	/** The runs that the node has got, and that the test has not asked for. */
	readonly runs: ClaimedRun[];
	/** Sets how many more runs the node takes. */
	allow(runs: number): void;
	/** Lets the node take one more run, and begins it. */
	begin(): Promise<Begun>;
}

export interface OpenNats {
	readonly uri: string;
	readonly store: RunStore;
	readonly queue: RunQueue;
	/** Stores a run of the function `f`. */
	add(key: string, head?: Partial<RunHead>, more?: Partial<NewRun>): Promise<string>;
	startNode(options?: Partial<RunConsumer> & { readonly clock?: Clock }): Promise<TestNode>;
}

/** Holds back the next write to a stream until `meanwhile` has resolved. */
export function pauseBefore(stream: StreamName, meanwhile: () => Promise<unknown>): void {
	const { put } = RunQueue.prototype;
	const spy = vi.spyOn(RunQueue.prototype, "put").mockImplementation(async function (this: RunQueue, ...args) {
		if (args[0] === stream) {
			spy.mockRestore();
			await meanwhile();
		}
		return put.apply(this, args);
	});
	onTestFinished(() => spy.mockRestore());
}

export async function startNats(context: TestContext): Promise<string> {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) context.skip(nats.missing);
	context.onTestFinished(() => nats.stop());
	return nats.uri;
}

export async function openNats(
	context: TestContext,
	{ keep = HOUR, lease = HOUR, clock = realClock as Clock, server = "" } = {},
): Promise<OpenNats> {
	const uri = server || (await startNats(context));
	const open = (clock: Clock): StoreConnection => {
		const opened = async (): Promise<RunStore> =>
			openJetStream(await connect({ servers: uri, reconnect: false }), { clock, keep, lease });
		const connection = new StoreConnection({ clock: realClock, random: realRandom, connect: opened });
		context.onTestFinished(() => connection.close());
		return connection;
	};
	const store = await open(clock).use(async (one) => one as StreamStore);
	return {
		uri,
		store,
		queue: store.queue,
		add: (key, head = {}, more = {}) =>
			store.add({
				id: runId(key, head.function ?? "f"),
				head: { function: "f", key, retries: 0, ...head },
				args: NOTHING,
				delay: 0,
				aliases: [],
				...more,
			}),
		async startNode({ clock = realClock, ...options } = {}) {
			const connection = open(clock);
			const runs: ClaimedRun[] = [];
			const problems: unknown[] = [];
			let free = 0;
			const take = (run: ClaimedRun): void => {
				free -= 1;
				runs.push(run);
			};
			const node = {
				name: "a",
				free: () => free,
				hasFunction: () => true,
				take,
				cancelled() {},
				warn: problems.push.bind(problems),
				...options,
			};
			const claims = await connection.use(async (one) => one.claim(connection, node));
			context.onTestFinished(async () => {
				await claims.stop();
				expect(problems).toEqual([]);
			});
			const allow = (count: number): void => {
				free = count;
				claims.poll();
			};
			return {
				runs,
				allow,
				async begin() {
					if (runs.length === 0) allow(1);
					const run = await vi.waitUntil(() => runs.shift(), { timeout: 20_000, interval: 5 });
					return { run, token: (await run.begin())!.token, store: await connection.use(async (one) => one) };
				},
			};
		},
	};
}
