// Tests the calls that only a type check would refuse, and whose values never reach the state of an actor.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

it("a value that save, add, update or a reference does not take is reported", async () => {
	using project = userProject({
		"main.ts": `import { actor, actorLog, actorOf, actorState } from "skein";
@actor() export class Counter {
	state = actorState(0);
	log = actorLog((a, b) => a + b, 0);
	async go() { await this.state.save(5); await this.log.add(1, 2); await this.state.update(7); }
}
const counter = actorOf(Counter, "a");
counter.limit = 9;
await counter.go().catch((error) => console.log(counter.limit, error.message));`,
	});
	const { stdout, stderr } = await project.skein("run", "main.ts");
	expect.soft(stdout).toContain("9 update() takes a function");
	expect.soft(stderr).toContain("save() of an actorState ignores");
	expect.soft(stderr).toContain("stores only its first argument");
	expect.soft(stderr).toContain('assigning to "limit"');
});
