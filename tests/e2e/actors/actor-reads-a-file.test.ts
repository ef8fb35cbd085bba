// Tests that the work which a spawned actor has left in its thread keeps the program running.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

it("a program does not end while its actor reads files outside of a method", async () => {
	using project = userProject({
		"app.js": `import { readFile, writeFile } from "node:fs/promises";
import { actor, spawnActor } from "skein";
export class Reader {
	start() {
		void (async () => {
			for (const end = Date.now() + 3_000; Date.now() < end; ) await readFile("app.js");
			await writeFile("done.txt", "done\\n");
		})();
	}
}
actor(Reader);
await spawnActor(Reader).start();`,
	});
	expect(await project.node("--import", "skein/register", "app.js")).toMatchObject({ code: 0, stderr: "" });
	expect(project.lines("done.txt")).toEqual(["done"]);
});
