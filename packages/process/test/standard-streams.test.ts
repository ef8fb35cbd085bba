// Tests the standard streams of programs, on a node in this process.
import { text } from "node:stream/consumers";
import { createRuntime } from "@skein/runtime";
import { expect, it, vi } from "vitest";
import { ProcessService } from "../src/index.js";

const start = () => createRuntime({ pool: { threads: 0 }, services: [new ProcessService(["sh"])] });

it("concurrent programs open their streams in /dev, also after their input has ended", async () => {
	await using runtime = await start();
	const script = "cat /dev/stdin >/dev/stdout; cat /dev/stdin; echo done >/dev/stderr";
	const inputs = [..."abcdef"];
	const results = inputs.map((stdin) => {
		const run = runtime.place().spawnProcess("sh", ["-ec", script], { stdin });
		return Promise.all([text(run.stdout), text(run.stderr)]);
	});
	expect(await Promise.all(results)).toEqual(inputs.map((input) => [input, "done\n"]));
});

it("a long input causes no warning about listeners", async () => {
	using warn = vi.spyOn(process, "emitWarning");
	await using runtime = await start();
	async function* stdin(): AsyncGenerator<Uint8Array> {
		for (let count = 0; count < 16; count += 1) yield new Uint8Array(2 ** 19);
	}
	const run = runtime.place().spawnProcess("sh", ["-c", "wc -c"], { stdin: stdin() });
	expect(Number(await text(run.stdout))).toBe(2 ** 23);
	expect(warn).not.toHaveBeenCalled();
});
