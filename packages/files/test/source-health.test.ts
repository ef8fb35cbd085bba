import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { fileError } from "../src/file-error.js";
import { SourceHealth } from "../src/mount/mount-monitor.js";

const turn = () => new Promise((next) => setImmediate(next));

it("after one failure of the source everything fails at once, until it responds again", async () => {
	const clock = createVirtualClock();
	let isThere = false;
	let asked = 0;
	const answer = async (): Promise<string> => {
		asked += 1;
		if (!isThere) throw fileError("ETIMEDOUT", "no data");
		return "data";
	};
	const health = new SourceHealth({ clock, probe: answer });
	await expect(health.use(answer)).rejects.toThrow("ETIMEDOUT");
	await turn();
	for (let i = 0; i < 5; i += 1) await expect(health.use(answer)).rejects.toThrow("ETIMEDOUT");
	expect(asked).toBe(2);
	isThere = true;
	clock.advance(500);
	await turn();
	expect([await health.use(answer), asked, clock.pending]).toEqual(["data", 4, 0]);
});

it("a missing file does not count as a failure of its source", async () => {
	const health = new SourceHealth({ clock: createVirtualClock(), probe: async () => undefined });
	await expect(
		health.use(async () => {
			throw fileError("ENOENT", "no file");
		}),
	).rejects.toThrow("ENOENT");
	expect(await health.use(async () => "data")).toBe("data");
});
