import { createVirtualClock } from "@skein/testkit";
import { afterEach, expect, it, vi } from "vitest";
import { EarlierTells } from "../src/identity/earlier-tells.js";
import { NodeNames } from "../src/identity/node-names.js";

afterEach(() => void vi.restoreAllMocks());

/** Hands the reports of two actors from node a to node b, which does not get them. Resolves with the warnings. */
async function failHandOver({ ownerGoes }: { readonly ownerGoes: boolean }): Promise<unknown[]> {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const nodes = ["a", "b"].map((name) => ({ name, instance: name, address: name, labels: {}, taints: [] }));
	const spawnFn = async (): Promise<never> => {
		if (ownerGoes) nodes.pop();
		throw new Error("no response");
	};
	vi.spyOn(NodeNames.prototype, "at").mockReturnValue({ spawnFn } as never);
	const runtime = { clock: createVirtualClock(), nodes: () => nodes };
	const tells = new EarlierTells(runtime as never, { ownerOf: () => "b", onTellsLeft: () => undefined });
	const report = (actor: string, key: number) => ({ actor, host: "a", key, last: 1, receivers: ["app/List\nsales"] });
	tells.add([report("app/Till\nann", 0), report("app/Till\nann", 1), report("app/Till\nbob", 0)]);
	await tells.handOver("b", () => true);
	return warn.mock.calls.map(([message]) => message);
}

it("warns if a new owner does not get the reports, and lets the handover go on (E2)", async () => {
	expect(await failHandOver({ ownerGoes: false })).toEqual([
		expect.stringMatching(/^node a could not notify node b .* 2 keyed actors .*: no response\. .* may overtake/),
	]);
});

it("does not warn if that owner is gone, because the next one asks again", async () => {
	expect(await failHandOver({ ownerGoes: true })).toEqual([]);
});
