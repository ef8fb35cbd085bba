import type { RunningTask } from "@skein/runtime/seam";
import { expect, it, onTestFinished, vi } from "vitest";
import type { ActorCell } from "../src/actor-cell.js";
import { ThreadSession } from "../src/thread-session.js";

// These register functions whose ids the installed package has taken.
vi.mock("../src/identity/sent-tells.js", () => ({ findTellsLeft: () => undefined }));
vi.mock("../src/identity/move-out.js", () => ({}));
vi.mock("../src/pending-tells.js", () => ({}));
vi.mock("../src/describe-cells.js", () => ({ cellsOn: () => new Map() }));

it("an exit that is queued when the node's grace period nears its end still reaches the home", async () => {
	const stopping = new AbortController();
	const task = { ownSignal: stopping.signal, aborted: false } as RunningTask;
	const session = new ThreadSession("a", 0, task);
	const exits = session.exits(task);
	await exits.next();
	session.ended({ id: "1", node: "a" } as ActorCell, { reason: "stopped" });
	stopping.abort();
	expect([(await exits.next()).value, (await exits.next()).done]).toEqual([["1"], true]);
});

it("a thread is not idle if a method has left the start of a server to the next tick", async () => {
	const resources = vi.spyOn(process, "getActiveResourcesInfo").mockReturnValue(["MessagePort"]);
	onTestFinished(() => resources.mockRestore());
	const session = new ThreadSession("a", 0, {} as RunningTask);
	expect(await session.isIdle()).toBe(true);
	process.nextTick(() => resources.mockReturnValue(["MessagePort", "TCPServerWrap"]));
	expect(await session.isIdle()).toBe(false);
});
