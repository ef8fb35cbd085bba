/** Puts the actors of `neighbours.ts` into chosen threads. */
import type { ActorRef, Runtime } from "skein";
import { Receiver, type Sender } from "../e2e/fixtures/neighbours.js";

/** A program cannot choose a thread, so this spawns until one is accepted. */
export async function spawnIn<A extends { thread(): PromiseLike<number> }>(
	spawn: () => A,
	accepts: (thread: number) => boolean,
): Promise<{ readonly actor: A; readonly thread: number }> {
	for (let count = 0; count < 100; count += 1) {
		const actor = spawn();
		const thread = await actor.thread();
		if (accepts(thread)) return { actor, thread };
	}
	throw new Error("no actor has started in the wanted thread");
}

/** Until the result is disposed of, the messages of the sender to that thread take a ring, however few they are. */
export async function openRing(runtime: Runtime, sender: ActorRef<Sender>, thread: number): Promise<AsyncDisposable> {
	const spawn = () => runtime.place().withTimeout("1h").spawnActor(Receiver);
	const { actor } = await spawnIn(spawn, (own) => own === thread);
	await sender.openRing(actor);
	// The test may have ended the thread of that actor.
	return { [Symbol.asyncDispose]: async () => void (await actor.release().outcome()) };
}
