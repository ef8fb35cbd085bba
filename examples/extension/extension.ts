/** Uses a store and a score that its configuration adds: `npx skein run extension.ts --nodes 3` in this directory. */
import { actor, actorOf, actorState, currentTask, distributed, spawnFn } from "skein";

@actor()
class Visits {
	readonly count = actorState(0);
	async add(): Promise<number> {
		await this.count.update((count) => count + 1);
		return this.count.value;
	}
}

const findNode = distributed(() => currentTask().node);

console.log(`the cheapest node is ${await spawnFn(findNode)}`);
console.log(`visit ${await actorOf(Visits, "home").add()}`);
