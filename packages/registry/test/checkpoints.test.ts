// These functions are not imported by name, because the macro would then register them.
import * as registry from "@skein/registry";
import { expect, it } from "vitest";

it("refuses checkpoints: true where no macro has inserted them", () => {
	const { distributed: declare, registerFunction } = registry;
	const options = { checkpoints: true, id: "p/loop", module: "file:///p/a.js" };
	expect(() => declare(options, () => undefined)).toThrow(/p\/loop: no checkpoints were inserted into its loops/);
	const named = declare({ checkpoints: true }, () => undefined);
	expect(() => registerFunction(named, { id: "p/named" })).toThrow(/call checkpoint\(\) from skein\/sync/);
	expect(registerFunction(named, { id: "p/named", hasCheckpoints: true })).toBe(named);
});
