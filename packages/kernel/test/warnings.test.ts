// Tests that Skein causes no warnings of Node.js that the program cannot avoid.
import { once } from "node:events";
import { expect, it, onTestFinished, vi } from "vitest";
import { listenForAbort, onProcessEvent } from "../src/listeners.js";
import { startServiceThread } from "../src/service-thread.js";

it("many listeners cause no warning, and leave the limit of the process as it was", () => {
	using warn = vi.spyOn(process, "emitWarning");
	const [limit, { signal }] = [process.getMaxListeners(), new AbortController()];
	for (let count = 0; count < 20; count += 1) listenForAbort(signal, () => undefined);
	const removers = Array.from({ length: 20 }, () => onProcessEvent("exit", () => undefined));
	for (const remove of [...removers, ...removers]) remove();
	expect([warn.mock.calls, process.getMaxListeners()]).toEqual([[], limit]);
});

it.each([
	["NODE_OPTIONS", "--import ./missing.js --no-warnings"],
	["NODE_NO_WARNINGS", "1"],
])("a service thread prints no warnings with %s=%s", async (name, value) => {
	vi.stubEnv(name, value);
	onTestFinished(() => void vi.unstubAllEnvs());
	// Node.js prints warnings with a listener of its own.
	const module = new URL('data:text/javascript,process.exit(process.listenerCount("warning"))');
	expect(await once(startServiceThread(module, "test", undefined), "exit")).toEqual([0]);
});
