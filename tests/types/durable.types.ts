/**
 * What must compile with durable calls, and what must not. Only the type checker uses this file, and nothing in it
 * runs.
 */
import type { Client } from "pg";
import { distributed } from "skein";
import { type DurableRun, durable, durableRun, type KeyedRun, type ListedRun } from "skein/durable";

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
const same = <A, B>(_: Same<A, B>): void => undefined;

const send = distributed({ idempotent: true }, async (_order: string, euros: number): Promise<number[]> => [euros]);
const count = distributed({ idempotent: true }, async function* (): AsyncGenerator<number> {
	yield 1;
});

const run = durable({ key: 7, retries: 5 }).spawnFn(send, "a", 2);
same<Awaited<typeof run>, DurableRun<number[]>>(true);
same<ReturnType<DurableRun<number[]>["result"]>, Promise<number[]>>(true);
same<ReturnType<typeof durableRun<string>>, DurableRun<string>>(true);

const runs = durable.many(["a", "b"].map((order) => [send, order, 2] as const));
same<Awaited<typeof runs>[number], DurableRun<number[]>>(true);
// @ts-expect-error: an argument of the wrong type
void durable.many([[send, "a", "2"]]);
// @ts-expect-error: an argument of the wrong type
void durable().spawnFn(send, "a", "2");
// @ts-expect-error: an argument is missing
void durable().spawnFn(send, "a");
// @ts-expect-error: a function that gives a stream
void durable().spawnFn(count);
// @ts-expect-error: there is no such option
void durable({ retry: 5 });

const found = durableRun(send, 7);
same<typeof found, KeyedRun<number[]>>(true);
void found.retry();
void found.signal("paid", 1, { key: "payment" });
// @ts-expect-error: a function needs a key
durableRun(send);

const failed = durable.list({ fn: send, status: "failed" });
same<typeof failed, AsyncIterable<ListedRun<number[]>>>(true);
const all = durable.list({ status: ["waiting", "running"] });
same<typeof all, AsyncIterable<ListedRun<unknown>>>(true);
// @ts-expect-error: there is no such status
durable.list({ status: "done" });

declare const client: Client;
void durable({ key: 1, reuse: "after-failure", transaction: client });
void durable({ key: 1, debounce: "30s" });
void durable({ cron: "* * * * *", overlap: "queue" });
void durable.many([[send, "a", 2]], { transaction: client });
// @ts-expect-error: an address is not a transaction
void durable({ transaction: "postgres://db/shop" });
// @ts-expect-error: the calls of a batch have no key
void durable.many([[send, "a", 2]], { debounce: "30s" });

// These compiled with 0.3.0.
export const double: DurableRun<number> = {
	id: "",
	progress: (async function* () {})(),
	result: async () => 1,
	journal: async () => [],
	status: async () => "completed",
	cancel: async () => false,
	signal: async (_name: string, _value?: unknown) => false,
};
export const inferred: DurableRun<string> = durableRun("id");
export const mapped: DurableRun[] = ["id"].map(durableRun);
export const typed: DurableRun<string>[] = ["id"].map(durableRun<string>);
export const both: DurableRun<string>[] = ["id"].map(durableRun);
same<Parameters<typeof durableRun>, [id: string]>(true);
