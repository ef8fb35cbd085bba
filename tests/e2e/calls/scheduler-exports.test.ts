// Tests that `skein` in a worker thread loads the scheduler only when one of its functions is used.
import { createRuntime } from "skein";
import { expect, it } from "vitest";
import { placementWords } from "../fixtures/placement-words.js";

const expected = {
	taint: { key: "dedicated", value: "ml", effect: "NoSchedule" },
	text: "dedicated=ml:NoSchedule",
	tolerated: true,
	problems: [],
	matches: true,
	placed: "a",
	nested: "here",
};

it("placement methods mean the same in a program and in a task", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	expect(await runtime.run(() => placementWords())).toEqual(expected);
	expect(await runtime.spawnFn(placementWords)).toEqual(expected);
});
