import { expect, it } from "vitest";
import { sourceOptions } from "../src/open-source.js";

it("the option at takes an exact time of Temporal, and refuses a date without a time zone", () => {
	const at = Temporal.ZonedDateTime.from("2026-12-01T08:30[Europe/Berlin]");
	expect(sourceOptions({ at }).at).toBe(Date.parse("2026-12-01T07:30Z"));
	expect(() => sourceOptions({ at: at.toPlainDate() as never })).toThrow("at: Temporal.PlainDate 2026-12-01 is not an");
});
