import { describe, expect, it } from "vitest";
import { findOverruled } from "../src/engine/machine-environment.js";

describe("memory limits of threads", () => {
	it.each([
		[
			"--max-old-space-size=300",
			/^pool\.resourceLimits\.maxOldGenerationSizeMb is overridden by --max-old-space-size:/,
		],
		["--inspect --max_old_space_size 300", /overridden by --max_old_space_size:/],
		["--max-semi-space-size=64", /maxYoungGenerationSizeMb is overridden by --max-semi-space-size:/],
	])("are overruled by %s, which is said", (flags, message) => {
		const limits = { maxOldGenerationSizeMb: 48, maxYoungGenerationSizeMb: 8 };
		expect(findOverruled(limits, flags)).toMatch(message);
	});

	it("hold without such a flag, and none is missed that nobody set", () => {
		expect(
			findOverruled({ maxOldGenerationSizeMb: 48 }, "--max-semi-space-size=64 --enable-source-maps"),
		).toBeUndefined();
		expect(findOverruled(undefined, "--max-old-space-size=300")).toBeUndefined();
	});
});
