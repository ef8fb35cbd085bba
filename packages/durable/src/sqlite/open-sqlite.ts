/** Opens the embedded store in a folder of this machine. */
import { type Clock, type ErrorCode, SkeinError, startSqliteThread } from "@skein/kernel";
import { queueDrain } from "../queue-drain.js";
import type { DatabaseOptions } from "./open-folder.js";
import { type HostLink, SqliteQueue } from "./sqlite-queue.js";
import type { ThreadData } from "./store-thread.js";
import type { Answer } from "./table-host.js";

export interface SqliteOptions extends DatabaseOptions {
	readonly clock: Clock;
	/** Milliseconds. */
	readonly lease: number;
	/** Milliseconds. */
	readonly keep: number;
}

/** @throws SKEIN_DURABLE_FORMAT, SKEIN_DURABLE_UNCONFIGURED, SKEIN_TRANSPORT_UNREACHABLE */
export async function openSqlite(options: SqliteOptions): Promise<SqliteQueue> {
	const { folder, clock, lease, keep, sync } = options;
	let queue: SqliteQueue | undefined;
	const link = await startThread({ folder, lease, keep, sync }, () => queue?.flushAtExit());
	queue = new SqliteQueue({ link, clock, lease });
	await queueDrain.follow(queue);
	return queue;
}

async function startThread(workerData: ThreadData, flush: () => void): Promise<HostLink> {
	const worker = startSqliteThread(new URL("./store-thread.js", import.meta.url), "skein-durable", workerData, flush);
	let fault: unknown;
	worker.on("error", (error) => {
		fault = error;
	});
	const closed = new Promise((over) => worker.once("exit", over));
	let hear: (message: never) => void = () => undefined;
	worker.on("message", (message) => hear(message as never));
	const first = await Promise.race([
		new Promise<"open" | NonNullable<Answer["error"]>>((heard) => {
			hear = heard;
		}),
		closed.then(() => ({ code: "SKEIN_TRANSPORT_UNREACHABLE", message: `the workflow store stopped: ${fault}` })),
	]);
	// From now on it does not keep the process alive. It would do so again if it got its listener later.
	worker.unref();
	if (first !== "open") throw new SkeinError(first.code as ErrorCode, first.message);
	return {
		closed,
		send: (asked) => worker.postMessage(asked),
		onTold(tell) {
			hear = tell;
		},
		async close() {
			worker.postMessage("close");
			await closed;
		},
	};
}
