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

it("names each function of a module that cannot be imported in its own error", async () => {
	const module = "data:text/javascript,throw new Error('typo')";
	const loader = new FunctionLoader({} as ChannelOpening);
	for (const [index, id] of ["loader/first", "loader/second"].entries()) {
		loader.define({ index, id, module });
		await loader.load(index);
		const message = `${id}: importing ${module} failed: typo`;
		expect(loader.get(index)).toMatchObject({ code: "SKEIN_FUNCTION_LOAD", message, cause: { message: "typo" } });
	}
});
