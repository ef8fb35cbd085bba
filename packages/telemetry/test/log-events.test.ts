import { LOG_CHANNEL } from "@skein/kernel";
import { createRuntime } from "@skein/runtime";
import { writeNodeLog } from "@skein/runtime/seam";
import { expect, it } from "vitest";
import { forwardThreadLogs, logEvents, logNodeMessages, openLines } from "../src/log-lines.js";

it("the log of a node says which actor did not respond and is restarted", async () => {
	await using runtime = await createRuntime({ node: { name: "a" }, pool: { threads: 0 } });
	const written = new Promise<unknown[]>((write) => void logEvents(runtime, (...args) => write(args)));
	runtime.noteReplaced("a", "Cart restarts");
	expect(await written).toEqual(["warn", "node a replaced an actor: Cart restarts"]);
});

it("the log of a node has its messages and warnings, from the configured level on", async () => {
	const lines: string[] = [];
	const stop = logNodeMessages("a", await openLines("a", "info", (line) => lines.push(line)), true);
	const own = process.listenerCount("warning");
	writeNodeLog({ node: "a", level: "debug", message: "not this" });
	writeNodeLog({ node: "b", level: "error", message: "another node" });
	writeNodeLog({ node: "a", level: "info", message: "100 %s" });
	process.emitWarning("the disk is full", { type: "SkeinWarning", code: "SKEIN_X" });
	process.emitWarning("of somebody else");
	await expect.poll(() => lines.length).toBe(2);
	stop();
	expect(process.listenerCount("warning")).toBe(own - 1);
	writeNodeLog({ node: "a", level: "error", message: "too late" });
	const time = expect.stringMatching(/^\d{4}-\d\d-\d\dT[\d:.]+Z$/);
	expect(lines.map((line) => JSON.parse(line))).toEqual([
		{ node: "a", level: "info", time, message: "100 %s" },
		{ node: "a", level: "warn", time, message: "the disk is full", code: "SKEIN_X" },
	]);
});

it("the log of a node has what its threads log, also the last lines before it ends", async () => {
	const lines: string[] = [];
	const leave = forwardThreadLogs(
		"a",
		Promise.resolve(({ line }) => void lines.push(line)),
	);
	const channel = new BroadcastChannel(LOG_CHANNEL);
	for (const [at, node] of [..."aba"].entries()) channel.postMessage({ node, line: `${at}`, written: 0 });
	await leave();
	channel.close();
	expect(lines).toEqual(["0", "2"]);
});
