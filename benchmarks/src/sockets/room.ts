/** The actor of the WebSocket benchmarks. The gateway runs this source, from which it reads the types. */
import { actor, currentActor } from "skein";

@actor()
export class Room {
	/** Broadcasts `count` events. */
	say(count: number, text: string): number {
		for (let number = 0; number < count; number += 1) currentActor().broadcast({ number, text });
		return count;
	}

	residentBytes(): number {
		return process.memoryUsage.rss();
	}
}
