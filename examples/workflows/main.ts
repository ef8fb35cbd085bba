/** Runs each pattern once: `skein run main.ts`. Kill it whenever you like, and start it again. Delete `.skein` to start over. */
import { setTimeout as pause } from "node:timers/promises";
import { durable, durableRun } from "skein/durable";
import { refund } from "./approval.js";
import { sendAll } from "./fan-out.js";
import { migrate } from "./mutex.js";
import { bookTrip } from "./saga.js";
import { subscribe } from "./subscription.js";

const runs = {
	saga: await durable({ key: "trip", onCancel: "throw" }).spawnFn(bookTrip, ["flight", "hotel", "yacht"]),
	approved: await durable({ key: "small" }).spawnFn(refund, 500, "3d"),
	unanswered: await durable({ key: "large" }).spawnFn(refund, 90_000, "2s"),
	subscription: await durable({ key: "ann" }).spawnFn(subscribe, 1_500, 0),
	"fan-out": await durable({ key: "news" }).spawnFn(sendAll, ["ann", "bob", "cy", "di", "ed"], 2),
	"first lock": await durable({ key: "orders" }).spawnFn(migrate, "orders"),
	"second lock": await durable({ key: "users" }).spawnFn(migrate, "users"),
};

await runs.approved.signal("approval", true, { key: "ann" });
// The race throws if the subscription fails before its third payment.
const ended = runs.subscription.result().then(() => true);
while (!(await Promise.race([ended, pause(100)])))
	if (((await durableRun(subscribe, "ann").state<number>()) ?? 0) >= 3) break;
await runs.subscription.signal("stop", undefined, { key: "once" });

for (const [name, run] of Object.entries(runs))
	console.log(`${name}: ${await run.result().catch((error: Error) => `failed: ${error.message}`)}`);
