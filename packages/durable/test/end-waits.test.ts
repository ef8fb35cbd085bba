// When a wait for the end of a run looks it up, and how it ends without one.
import { nextTurn } from "@skein/kernel";
import { expect, it } from "vitest";
import type { RunEnd } from "../src/run-store.js";
import { EndWaits } from "../src/sql/end-waits.js";

const END: RunEnd = { status: "completed", function: "sell", bytes: new Uint8Array() };
const turn = (): Promise<void> => new Promise((resolve) => nextTurn(resolve));

/** Waits for a new run of this process, which each lookup finds completed. */
function newRun(): { readonly waits: EndWaits; readonly lookups: string[] } {
	const lookups: string[] = [];
	const waits = new EndWaits(async (ids) => {
		lookups.push(...ids);
		return ids.map((id) => ({ id, end: END, at: 0, token: 1 }));
	});
	waits.expect("run");
	return { waits, lookups };
}

it("a new run is not looked up until a hint names it", async () => {
	const { waits, lookups } = newRun();
	const ended = waits.wait("run", undefined, true);
	await turn();
	expect(lookups).toEqual([]);
	waits.onChange(["run"]);
	expect(await ended).toBe(END);
});

it.each(["run", "all"] as const)("a wait that begins after a hint for %j looks the run up", async (changed) => {
	const { waits } = newRun();
	waits.onChange(changed === "all" ? changed : [changed]);
	expect(await waits.wait("run", undefined, true)).toBe(END);
});

it("a caller that has not stored the run looks it up", async () => {
	expect(await newRun().waits.wait("run", undefined, false)).toBe(END);
});

it("an aborted wait causes no more lookups", async () => {
	const [{ waits, lookups }, abort] = [newRun(), new AbortController()];
	const ended = waits.wait("run", abort.signal, true);
	abort.abort("enough");
	await expect(ended).rejects.toBe("enough");
	waits.onChange("all");
	await turn();
	expect(lookups).toEqual([]);
});
