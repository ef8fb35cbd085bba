// `InFlight` replaces its map from time to time, which its users must not notice.
import { expect, it } from "vitest";
import { InFlight } from "../src/in-flight.js";

it("keeps its values and their order while thousands of others come and go", () => {
	const values = new InFlight<number>();
	for (let value = 0; value < 5_000; value += 1) {
		const key = values.add(value);
		if (value % 1_000 !== 0) expect([values.delete(key), values.delete(key)]).toEqual([true, false]);
	}
	expect(values.keys().map((key) => values.get(key))).toEqual([0, 1_000, 2_000, 3_000, 4_000]);
});
