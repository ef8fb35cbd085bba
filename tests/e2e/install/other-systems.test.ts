// Tests what a program is told on other systems than Linux. Only the name of the system is another one here.
import { afterAll, expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const PROGRAM = `import { createRuntime } from "skein";
const start = async () => (await createRuntime({ pool: { threads: 0 } })).shutdown();
Object.defineProperty(process, "platform", { value: process.argv[2] });
await start();
await start();
`;

const project = userProject({ "app.js": PROGRAM });
afterAll(() => project[Symbol.dispose]());

it.each([
	["darwin", /not tested on macOS\. These features are not available: mounts, sandboxes, [^.]*\.\n/],
	[
		"win32",
		/not tested on Windows\. These features are not available: mounts, .* unix:\/\/ are not available either: use tcp:\/\//,
	],
])("a program on %s is told once, at its start, what is missing there", async (system, warning) => {
	const { code, stderr } = await project.node("app.js", system);
	expect([code, stderr]).toEqual([0, expect.stringMatching(warning)]);
	expect(stderr.match(/SkeinWarning/g)).toHaveLength(1);
});

it("the warning can be hidden, and there is none on Linux", async () => {
	expect((await project.node("--disable-warning=SKEIN_OTHER_SYSTEM", "app.js", "darwin")).stderr).toBe("");
	expect((await project.node("app.js", "linux")).stderr).toBe("");
});
