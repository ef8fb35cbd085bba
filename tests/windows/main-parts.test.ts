// The tests under Wine that CI runs. `npm run test:windows` also runs those in `slow`.
import { expect, it } from "vitest";
import { useWindows } from "./use-windows.js";

const windows = useWindows();

it("the main parts work on a node, Ctrl-C reaches the program's handler, and the node stops after it", async () => {
	const run = windows.skein("run", "server.ts", "--nodes", "1");
	await run.printed(/^ready$/m);
	run.pressCtrlC();
	const { code, output } = await run.ended;
	expect(output.trimEnd().split("\n")).toEqual([
		"call: node-1",
		"actor: pear,plum",
		"workflow: 42",
		"dataset: 2",
		'program: a "b" & c\\ completed',
		"ready",
		"handler: node-1",
		"actor disposed",
	]);
	expect(code).toBe(7);
});

it("files take drives, backslashes and URLs, and refuse what Windows cannot store", async () => {
	expect(await windows.node("files.mjs").ended).toEqual({ code: 0, output: "" });
});
