// Tests a home whose sessions a node redirects again and again. The node is a model.
import { findFunctionById, registerFunction } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { HomeActor } from "../../src/home-actor.js";
import { HomeInstances } from "../../src/home-instances.js";
import type { SessionRequest } from "../../src/host-actor.js";

const node = vi.hoisted(() => ({ keys: [] as number[], redirects: (_: SessionRequest): boolean => false }));

// The built package has registered the functions of the service already.
vi.mock("@skein/registry", async (original) => ({ ...(await original<object>()), distributed: () => undefined }));

vi.mock("@skein/runtime/seam", async (original) => ({
	...(await original<object>()),
	callAt: () => ({
		spawnFn: async () => undefined,
		spawnStream(_: unknown, request: SessionRequest) {
			async function* exits() {
				if (node.keys.push(request.key) > 1_000) throw new Error("the home never gives up");
				if (node.redirects(request)) return 1 - request.key;
				yield [];
				return await new Promise(() => undefined);
			}
			return Object.assign(exits(), { abort: () => undefined });
		},
	}),
}));

registerFunction(() => undefined, { id: "redirects/Guest", module: import.meta.url });

async function start(redirects: typeof node.redirects): Promise<HomeActor> {
	Object.assign(node, { keys: [], redirects });
	const { id: entry, module } = findFunctionById("redirects/Guest")!;
	const actor = new HomeActor({ id: "a/1", entry, module, words: {} }, [], undefined);
	const runtime = { nodes: () => [{ name: "b", threads: 2 }], place: () => ({}) } as unknown as Runtime;
	const home = new HomeInstances({ runtime, home: "a", clock: createVirtualClock(), find: () => actor, onEnd() {} });
	vi.spyOn(home.placements, "choose").mockResolvedValue("b");
	await home.start(actor);
	return actor;
}

it("an actor starts although the key that has actors changes before each request", async () => {
	const actor = await start(({ acceptsRedirect }) => acceptsRedirect === true);
	expect(actor).toMatchObject({ phase: "running", generation: 1 });
	expect(node.keys).toEqual([0, 1, 0, 1, 1]);
});

it("a start fails if the redirects go on although the home refuses them", async () => {
	await expect(start(() => true)).rejects.toMatchObject({
		code: "SKEIN_TASK_LOST",
		message: expect.stringMatching(/redirects\/Guest could not start: node b redirected it 6 times/),
	});
	expect(node.keys).toHaveLength(6);
});
