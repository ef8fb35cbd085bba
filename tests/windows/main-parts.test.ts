// The tests under Wine that CI runs. `npm run test:windows` also runs those in `slow`.
import { expect, it } from "vitest";
import { useWindows } from "./use-windows.js";

const windows = useWindows();

it("the main parts work on a node, Ctrl-C reaches the program's handler, and the node stops after it", async () => {
	const run = windows.skein("run", "server.ts", "--nodes", "1");
	await run.printed(/^ready$/m);
	run.pressCtrlC();
	const { code, output } = await run.ended;
	const expected = [
		"call: node-1",
		"actor: pear,plum",
		"workflow: 42",
		"dataset: 2",
		'program: a "b" & c\\ completed',
		"ready",
		"handler: node-1",
		"actor disposed",
	];
	// A busy machine adds warnings about slow threads and nodes.
	expect([code, output.split("\n").filter((line) => expected.includes(line))], output).toEqual([7, expected]);
});

it("files take drives, backslashes and URLs, and refuse what Windows cannot store", async () => {
	const { code, output } = await windows.node("files.mjs").ended;
	expect(code, output).toBe(0);
});
