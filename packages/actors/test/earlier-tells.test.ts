import { createVirtualClock } from "@skein/testkit";
import { afterEach, expect, it, vi } from "vitest";
import { EarlierTells } from "../src/identity/earlier-tells.js";
import { NodeNames } from "../src/identity/node-names.js";

afterEach(() => void vi.restoreAllMocks());

const report = (actor: string, key: number) => ({ actor, host: "a", key, last: 1, receivers: ["app/List\nsales"] });

/** Node b owns all ids, and does not get what node a sends. */
function setUp(ownerGoes: boolean): { tells: EarlierTells; warnings: () => unknown[] } {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const nodes = ["a", "b"].map((name) => ({
		name,
		instance: name,
		address: name,
		labels: {},
		taints: [],
		draining: false,
	}));
	const spawnFn = async (): Promise<never> => {
		if (ownerGoes) nodes.pop();
		throw new Error("no response");
	};
	vi.spyOn(NodeNames.prototype, "at").mockReturnValue({ spawnFn } as never);
	const runtime = { clock: createVirtualClock(), nodes: () => nodes };
	const tells = new EarlierTells(runtime as never, { ownerOf: () => "b", onTellsLeft: () => undefined });
	return { tells, warnings: () => warn.mock.calls.map(([message]) => message) };
}

/** Hands over the reports of two actors. Resolves with the warnings. */
async function failHandOver({ ownerGoes }: { readonly ownerGoes: boolean }): Promise<unknown[]> {
	const { tells, warnings } = setUp(ownerGoes);
	tells.add([report("app/Till\nann", 0), report("app/Till\nann", 1), report("app/Till\nbob", 0)]);
	await tells.handOver("b", () => true);
	return warnings();
}

it("warns if the owner does not get the report of an actor that ends, and lets the actor end (E1)", async () => {
	const { tells, warnings } = setUp(false);
	await tells.report(report("app/Till\nann", 0));
	expect(warnings()).toEqual([
		expect.stringMatching(/^node a could not notify node b .* 1 keyed actor .* may overtake/),
	]);
});

it("warns if a new owner does not get the reports, and lets the handover continue (E2)", async () => {
	expect(await failHandOver({ ownerGoes: false })).toEqual([
		expect.stringMatching(/^node a could not notify node b .* 2 keyed actors .*: no response\. .* may overtake/),
	]);
});

it("does not warn if that owner is gone, because the next one asks again", async () => {
	expect(await failHandOver({ ownerGoes: true })).toEqual([]);
});
