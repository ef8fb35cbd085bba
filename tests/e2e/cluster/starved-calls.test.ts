import { createRuntime } from "skein";
import { expect, it, vi } from "vitest";
import { film } from "../fixtures/holders.js";

it("a task that awaits what needs its own resource is warned of, with both functions; it runs, and says so", async () => {
	const warned = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const runtime = await createRuntime({ node: { name: "lone", resources: { slots: 1 } }, pool: { threads: 2 } });
	const handle = runtime.spawnFn(film);
	await vi.waitFor(() => expect(warned).toHaveBeenCalled(), 60_000);
	expect(warned.mock.calls[0]![0]).toMatch(
		/^skein-e2e\/frame is waiting for slots, but its ancestor task skein-e2e\/film holds slots/,
	);
	expect(handle.explain()).toEqual({ summary: "it runs on node lone", scores: {}, rejections: {} });
	handle.abort();
	await handle.outcome();
	await runtime.shutdown();
	warned.mockRestore();
});
