// Tests what becomes of a run whose outcome the store refuses.
import { SkeinError } from "@skein/kernel";
import { spawnFenced } from "@skein/runtime/seam";
import { expect, it, vi } from "vitest";
import { type AttemptHost, RunAttempt } from "../../src/run-attempt.js";
import type { ClaimedRun } from "../../src/run-store.js";
import { tooLarge } from "../../src/sql/sql-session.js";
import { valueBytes } from "../../src/stored-record.js";

vi.mock("@skein/runtime/seam", () => ({ spawnFenced: vi.fn() }));

const host = {
	name: "a",
	runtime: { place: vi.fn() },
	functions: { configured: {}, withJournal: new Set(), find: () => ({ id: "f", contract: "", options: {} }) },
	slots: { take: () => ({}), setNeeded: vi.fn() },
	mayPrefetch: () => false,
} as unknown as AttemptHost;

const continues = new SkeinError("SKEIN_DURABLE_SLEEPS", "", { details: { why: "continues", args: new Uint8Array() } });

it.each([
	["result", "complete", { status: "ok", value: 1 }],
	["error", "fail", { status: "threw", error: new Error("invalid") }],
	["next arguments", "restart", { status: "threw", error: continues }],
] as const)("a run fails at once if the store refuses the size of its %s", async (_, write, outcome) => {
	const call = { node: "a", progress: [], outcome: async () => outcome, catch: vi.fn() };
	vi.mocked(spawnFenced).mockReturnValue(call as never);
	const begin = async () => ({ token: 1, args: valueBytes.ofArguments([]) });
	const writes = { complete: vi.fn(), fail: vi.fn(), restart: vi.fn() };
	writes[write].mockRejectedValueOnce(tooLarge(250_000_001));
	const run = { id: "1", head: { function: "f", key: "k", retries: 0 }, isNew: true, begin, ...writes };
	await new RunAttempt(run as unknown as ClaimedRun, host).work();
	expect(valueBytes.toValue(writes.fail.mock.lastCall![1])).toMatchObject({ code: "SKEIN_DURABLE_TOO_LARGE" });
});
