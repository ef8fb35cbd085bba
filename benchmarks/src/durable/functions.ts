/** The workflows that Skein runs in the benchmark. */
import { distributed } from "skein";
import { step } from "skein/durable";

export const trivial = distributed({ idempotent: true }, (value: number): number => value + 1);

export const threeSteps = distributed({ idempotent: true }, async (value: number): Promise<number> => {
	const first = await step("a", () => value + 1);
	const second = await step("b", () => first + 1);
	return step("c", () => second + 1);
});
