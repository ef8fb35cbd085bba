/** Opens a channel in the main thread, and makes `spawnFn` inside its tasks use their node. */
import { type Clock, callClock } from "@skein/kernel";
import { type ChannelOpening, openRing, serveChannel, TellCounter } from "@skein/pool/thread";
import { setTaskSpawner } from "../spawn.js";
import { Spawner } from "../spawner.js";
import { ThreadCaller } from "./thread-caller.js";

export function openMainChannel(opening: ChannelOpening, clock: Clock = callClock): () => void {
	const caller = new ThreadCaller(opening.origin, opening.streams, clock, opening.node);
	caller.connect(serveChannel(opening, caller, clock), new TellCounter(openRing(opening.toThread)));
	const spawner = new Spawner(caller);
	spawner.configure(opening.functions);
	setTaskSpawner(clock, opening.node, spawner);
	return () => caller.close();
}
