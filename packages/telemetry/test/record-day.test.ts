import { createRuntime } from "@skein/runtime";
import { distributed } from "@skein/runtime/seam";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { mergeDays } from "../src/day-metrics.js";
import { nodeQueries, recordDay } from "../src/index.js";
import { IntrospectionService } from "../src/introspection-service.js";

it("a node records metrics of its functions, and reports them to the dashboard of another one", async () => {
	await using runtime = await createRuntime({
		node: { name: "counted" },
		pool: { threads: 0 },
		services: [new IntrospectionService()],
	});
	const add = distributed({ id: "day/add", module: import.meta.url }, () => 1);
	const clock = createVirtualClock();
	const forget = recordDay(runtime, "127.0.0.1:0", clock);
	await runtime.spawnFn(add).outcome();
	const queries = nodeQueries(runtime, {});
	const ask = queries.get("/day")!;
	const asked = new URLSearchParams({ id: "day/add" });
	expect(await ask(asked)).toEqual([]);
	clock.advance(300_000);
	expect(await ask(asked)).toEqual([{ at: expect.any(Number), counts: [1, 1, expect.any(Number), 0, 0] }]);
	const ofNode = await queries.get("/node-day")!(new URLSearchParams({ node: "counted" }));
	expect(ofNode).toEqual([{ at: expect.any(Number), node: [0, 0, expect.any(Number)] }]);
	forget();
	clock.advance(300_000);
	expect(await ask(asked)).toHaveLength(1);
});

it("what several nodes have counted in the same five minutes is one step", () => {
	const [one, other] = [
		{ at: 300_001, counts: [1, 0, 5, 2, 3] } as const,
		{ at: 599_999, counts: [2, 1, 5, 0, 1] } as const,
	];
	const later = { at: 600_000, counts: [1, 1, 1, 1, 1] } as const;
	expect(mergeDays([[one, later], [other]])).toEqual([{ at: 300_000, counts: [3, 1, 10, 2, 4] }, later]);
});
