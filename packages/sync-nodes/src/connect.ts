/** Connects the ends of this thread with pipes, which are on the main loop of a node. */
import type { AddressedSpawns } from "@skein/runtime/seam";
import { watch } from "@skein/sync/ends";
import { giveValues, pipesHere, takeValues } from "./end-service.js";
import type { Sink, Source } from "./flow.js";
import { Gate, type Permission, pour } from "./flow.js";

/** Resolves when the pipe takes values. */
export async function giveFrom(source: Source, to: AddressedSpawns, id: string): Promise<void> {
	const here = pipesHere.get(id);
	if (here !== undefined) return here.giveFrom(source);
	const gate = new Gate();
	const call = to.spawnFn(giveValues, id, gate.let(source));
	const { progress } = call;
	const follow = (permission: unknown): void => {
		gate.set(permission as Permission);
		if (gate.isClosed) source.close();
	};
	follow(await firstOf(call, progress));
	// If the pipe is lost, nobody wants more values.
	call.then(undefined, () => undefined);
	void (async () => {
		for await (const permission of progress) follow(permission);
		follow({ allowed: 0, isClosed: true });
	})();
}

/** Resolves when values can come. */
export async function takeInto(sink: Sink, from: AddressedSpawns, id: string): Promise<void> {
	const here = pipesHere.get(id);
	if (here !== undefined) return here.takeInto(sink);
	const [credit, creditUpdates] = watch(sink.window);
	const stream = from.spawnStream(takeValues, id, asStream(creditUpdates));
	const { progress } = stream;
	await firstOf(stream.outcome(), progress);
	void sink.closed.then(() => credit.close());
	void pour(stream, sink, (total) => credit.sendReplace(total)).then(() => credit.close());
	void (async () => {
		for await (const _ of progress) sink.drop();
	})();
}

/** A receiver would be sent as an end of a channel. */
async function* asStream<T>(values: AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
	yield* values;
}

/** The first report of a call. @throws the error of the call if there is none */
export async function firstOf(call: PromiseLike<unknown>, progress: AsyncIterator<unknown>): Promise<unknown> {
	const { value, done } = await progress.next();
	if (done !== true) return value;
	const end = (await call) as { error?: unknown } | undefined;
	throw end?.error ?? new Error("the call ended without reporting an outcome");
}
