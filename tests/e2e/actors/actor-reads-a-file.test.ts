// Tests that the work which a spawned actor has left in its thread keeps the program running.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

it.each([
	["files", 'readFile("app.js")'],
	["the blob of a file", "blob.text()"],
])("a program ends only when its actor has stopped reading %s outside of a method", async (_, read) => {
	using project = userProject({
		"app.js": `import { openAsBlob } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { actor, spawnActor } from "skein";
export class Reader {
	start() {
		void (async () => {
			const blob = await openAsBlob("app.js");
			for (const end = Date.now() + 3_000; Date.now() < end; ) await ${read};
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
