// Tests workflows in a program that has frozen the built-in classes.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

it("under --frozen-intrinsics, a run sleeps, and a wait that has lost a race takes no signal", async () => {
	using project = userProject({
		"app.js": `import { setTimeout } from "node:timers/promises";
import { distributed } from "skein";
import { durable, sleep, step, waitFor } from "skein/durable";

const approve = distributed({ idempotent: true }, async () => {
	const early = await Promise.race([waitFor("vote"), sleep(1)]);
	return [early ?? "none", await step("ask", () => "asked"), await waitFor("vote")];
});

const run = await durable().spawnFn(approve);
while ((await run.status()) !== "sleeping") await setTimeout(50);
await run.signal("vote", "yes");
console.log((await run.result()).join());`,
	});
	const { stdout, stderr } = await project.node("--frozen-intrinsics", "--import", "skein/register", "app.js");
	expect(stdout, stderr).toBe("none,asked,yes\n");
});
