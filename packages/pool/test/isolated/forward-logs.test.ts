import { expect, it, onTestFinished, vi } from "vitest";
import { forwardLogs } from "../../src/thread/forward-logs.js";

it("the write of a logger's line that is below the level of the log completes", async () => {
	const { write } = process.stdout;
	const methods = { ...console };
	onTestFinished(() => {
		process.stdout.write = write;
		Object.assign(console, methods);
	});
	forwardLogs("a", "json", { level: "info" });
	const written = vi.fn();
	process.stdout.write('{"level":20,"msg":"details"}\n', written);
	await new Promise(setImmediate);
	expect(written).toHaveBeenCalledOnce();
});
