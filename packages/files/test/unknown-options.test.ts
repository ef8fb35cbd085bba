import { expect, it, onTestFinished, vi } from "vitest";
import { mount } from "../src/mount/mount.js";
import { openFile } from "../src/open-file.js";

it("an unknown option of a function that reads is ignored with one warning", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	onTestFinished(() => warn.mockRestore());
	for (let i = 0; i < 2; i += 1) {
		await using file = await openFile(import.meta.url, { timout: 1, block: "64Ki", absent: undefined } as object);
		expect((await file.lines({ decompress: true } as object).next()).value).toMatch(/^import /);
		await file.stream({ strat: 1 } as object).cancel();
		await expect(mount(import.meta.url, "unused", { writes: true } as object)).rejects.toThrow("not a directory");
	}
	expect(warn.mock.calls.map(([message]) => message)).toEqual([
		expect.stringContaining('openFile: unknown option "timout" is ignored; did you mean "timeout"?'),
		'lines: unknown option "decompress" is ignored; it takes encoding, start, end',
		'stream: unknown option "strat" is ignored; did you mean "start"? It takes start, once',
		expect.stringContaining('mount: unknown option "writes" is ignored; did you mean "write"?'),
	]);
});
