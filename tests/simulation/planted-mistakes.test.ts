// `explore` finds the mistakes that users make, and nothing in the same programs without them.
import { explore } from "skein/testing";
import { expect, it } from "vitest";
import { MISTAKES, setWrong } from "./planted-mistakes.js";
import { errorOf } from "./shop.js";

/** `SKEIN_TEST_EXPLORE_RUNS=2000` tries more in the programs without mistakes. */
const RUNS = Number(process.env.SKEIN_TEST_EXPLORE_RUNS ?? 3);

it.each(MISTAKES)("finds $name", async ({ program }) => {
	setWrong(true);
	const { message } = await errorOf(explore(program, { runs: 1_000 }));
	if (process.env.SKEIN_TEST_SHOW) console.log(message);
	expect(message).toMatch(/Run \d+ of 1,000 failed/);
	expect(message).not.toContain("keeps state between runs");
	setWrong(false);
	await explore(program, { runs: RUNS });
});
