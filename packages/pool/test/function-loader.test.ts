import { expect, it } from "vitest";
import type { ChannelOpening } from "../src/channel-messages.js";
import { FunctionLoader } from "../src/thread/function-loader.js";

it("gives a call the error of a module that its server cannot load, and tries again for the next one", async () => {
	const server =
		"data:text/javascript,export const isLoaded = () => false, load = () => Promise.reject(new Error('typo'));";
	const loader = new FunctionLoader({} as ChannelOpening);
	loader.define({ index: 0, id: "loader/broken", module: `file:///jobs.js?skein-by=${encodeURIComponent(server)}` });
	await loader.load(0);
	expect(loader.get(0)).toMatchObject({ code: "SKEIN_FUNCTION_LOAD", message: expect.stringContaining("typo") });
	expect(loader.get(0)).toBeUndefined();
});
