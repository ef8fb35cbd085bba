import { expect, it } from "vitest";
import { InnerItems } from "../src/journal/inner-items.js";
import type { WaitHost } from "../src/journal/wait-host.js";

it("P6 a move has all items of a step, although a lost attempt has stored only a part of the last one", async () => {
	const stored = [{ bytes: "a" }, { bytes: "b" }, { discardFrom: 0, movedBy: "say" }, { bytes: "a", movedBy: "say" }];
	const page = { cursor: 0, items: stored.map((item, offset) => ({ ...item, offset, step: "say" })) };
	const items = new InnerItems({ journal: { entries: [] }, request: () => page } as unknown as WaitHost);
	items.add("say", 0, ["outer"]);
	expect((await items.move("say", 3)).map(({ discardFrom, bytes }) => discardFrom ?? bytes)).toEqual([0, "a", "b"]);
});
