// Tests a burst of tells that takes longer than the `timeout` of their class, on each path.
import { it } from "vitest";
import { userProject } from "../../support/user-project.js";

const ACTORS = `import { actor, actorOf, currentTask, stopActor, tell } from "skein";
export class List {
	count = 0;
	add(item) {
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
		if (item === this.count && currentTask().deadline > 2_000) this.count += 1;
		if (item === 349) console.log(this.count);
	}
	spin() {
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
	}
	open() {}
}
actor(List, { id: "my-app/List", module: import.meta.url, timeout: "3s", stopGrace: "50ms" });
export class Importer {
	open() {}
	async run(busyMs) {
		const list = actorOf(List, "sales");
		await list.open();
		await stopActor(actorOf(List, "sales"));
		for (let item = 0; item < 350; item += 1) tell(list).add(item, " ".repeat(4_000));
		tell(list).spin();
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, busyMs);
	}
}
actor(Importer, { id: "my-app/Importer", module: import.meta.url });`;

it.concurrent.for([
	{ from: "the main thread", sender: "new Importer()", direct: true },
	{ from: "the same thread, which stays busy,", sender: "importer", direct: true, busyMs: 3_500 },
	{ from: "an actor through the node", sender: "importer", direct: false },
])(
	"a long burst from $from reaches a deactivated actor in order, and a tell that blocks still times out",
	async ({ sender, direct, busyMs = 0 }, { expect }) => {
		using project = userProject({
			"actors.js": ACTORS,
			"app.js": `import { actorOf, createRuntime } from "skein";
import { Importer } from "./actors.js";
const runtime = await createRuntime({ pool: { threads: 1, direct: ${direct} }, actors: { store: "memory:" } });
await runtime.run(async () => {
	const importer = actorOf(Importer, "ann");
	await importer.open();
	await ${sender}.run(${busyMs});
});
const poll = setInterval(() => {
	const { threadsLost, deadLetters } = runtime.metrics();
	if (threadsLost > 0 || deadLetters > 1) clearInterval(poll);
}, 50);`,
		});
		expect(await project.node("app.js")).toMatchObject({ code: 0, stdout: expect.stringMatching(/^350\n/) });
	},
);
