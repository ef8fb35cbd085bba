import {
	SkeinError,
	type StateStore,
	type StoredState,
	startSqliteThread,
	storePath,
	warnOfLostLog,
	withoutStack,
} from "@skein/kernel";
import { storeAt, unreachable } from "@skein/kernel/database-client";
import type { Opened, Reply, StoreRequest } from "./sqlite-thread.js";

/** @param address `sqlite:` and a path, or a URL */
export async function openSqliteStore(address: string): Promise<StateStore> {
	const path = address.slice("sqlite:".length);
	const file = storePath(`file:${path}`);
	let thread = await startThread(address, file);
	let restart: Promise<unknown> | undefined;
	let isClosed = false;
	const ask = <T>(request: Omit<StoreRequest, "number">): Promise<T> => {
		if (isClosed || !thread.isOver()) return thread.ask(request);
		restart ??= startThread(address, file)
			.then((next) => (thread = next))
			.finally(() => (restart = undefined));
		return restart.then(() => thread.ask(request));
	};
	return {
		load: (name) => ask<StoredState | undefined>({ name }),
		save: (name, bytes, revision) => ask<number | undefined>({ name, bytes, revision }),
		delete: async (name, revision) => (await ask({ name, revision })) !== undefined,
		async *names() {
			for (let last: string | undefined = ""; last !== undefined;) {
				const names: string[] = await ask<string[]>({ name: last, listsLater: true });
				yield* names;
				last = names.at(-1);
			}
		},
		async close() {
			isClosed = true;
			await Promise.allSettled([restart]);
			await thread.close();
		},
	};
}

interface StoreThread {
	ask<T>(request: Omit<StoreRequest, "number">): Promise<T>;
	isOver(): boolean;
	close(): Promise<void>;
}

async function startThread(address: string, file: string): Promise<StoreThread> {
	const worker = startSqliteThread(new URL("./sqlite-thread.js", import.meta.url), "skein-states", file);
	warnOfLostLog(worker, file);
	const pending = new Map<number, { onReply(value: unknown): void; fail(error: unknown): void }>();
	let lastNumber = 0;
	let fault: unknown = new Error("its thread has exited");
	let isOver = false;
	worker.on("error", (error) => {
		fault = error;
	});
	const closed = new Promise<void>((resolve) => {
		worker.once("exit", () => {
			isOver = true;
			for (const { fail } of pending.values()) fail(unreachable(address, fault));
			resolve();
		});
	});
	const opened = await new Promise<Opened>((onOpened, reject) => {
		worker.on("message", (message: Opened | Reply) => {
			if (typeof message === "string" || "why" in message) return onOpened(message);
			const one = pending.get(message.number)!;
			pending.delete(message.number);
			if (message.failed === undefined) one.onReply(message.reply);
			else one.fail(unreachable(address, message.failed));
		});
		void closed.then(() => reject(unreachable(address, fault)));
	});
	// From now on it does not keep the process alive.
	worker.unref();
	if (opened !== "open") throw opened.missing ? missingSqlite(address, opened.why) : unreachable(address, opened.why);
	const ask = <T>(request: Omit<StoreRequest, "number">): Promise<T> =>
		new Promise<unknown>((onReply, fail) => {
			if (isOver) throw unreachable(address, fault);
			lastNumber += 1;
			pending.set(lastNumber, { onReply, fail });
			worker.postMessage({ number: lastNumber, ...request });
		}) as Promise<T>;
	const close = (): Promise<void> => {
		worker.postMessage("close");
		return closed;
	};
	return { ask, isOver: () => isOver, close };
}

function missingSqlite(address: string, reason: string): SkeinError {
	const key = "actors.store";
	const message = `${storeAt(address, key)} needs SQLite, but ${reason}`;
	return withoutStack(new SkeinError("SKEIN_CONFIG_INVALID", message, { details: { key } }));
}
