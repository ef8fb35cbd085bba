// Tests the retries of the move that a new method needs, while nodes of a rolling update come and go.
import { realClock, SkeinError } from "@skein/kernel";
import { expect, it, vi } from "vitest";
import { superseded } from "../src/identity/owner-claims.js";
import { retryWithOwner } from "../src/identity/retry-with-owner.js";

const LOST = new Error("the link to the owner closed");

interface Cluster {
	owner: string;
	leaving?: string;
}

/** Resolves with the number of attempts. Only the first one does something. */
async function countAttempts(first: (cluster: Cluster) => unknown): Promise<number> {
	const cluster: Cluster = { owner: "old" };
	const nodes = { self: "here", isLeaving: (node: string) => node === cluster.leaving };
	const request = vi.fn(async () => {}).mockImplementationOnce(async () => void (await first(cluster)));
	await retryWithOwner("Cart\nann", { clock: realClock, nodes, ownerOf: () => cluster.owner }, request);
	return request.mock.calls.length;
}

it("repeats a request that was lost with an owner that shuts down", async () => {
	const lose = (cluster: Cluster): never => {
		cluster.leaving = "old";
		throw LOST;
	};
	expect(await countAttempts(lose)).toBe(2);
});

it("repeats a request that has reached a former owner", async () => {
	expect(await countAttempts(() => Promise.reject(superseded()))).toBe(2);
	expect(await countAttempts((cluster) => Object.assign(cluster, { owner: "new" }))).toBe(2);
});

it("repeats a request whose link has broken", async () => {
	const cause = new SkeinError("SKEIN_LINK_CLOSED", "the link closed");
	expect(await countAttempts(() => Promise.reject(new SkeinError("SKEIN_TASK_LOST", "lost", { cause })))).toBe(2);
});

it("does not repeat a request while the owner stays", async () => {
	expect(await countAttempts(() => undefined)).toBe(1);
	await expect(countAttempts(() => Promise.reject(LOST))).rejects.toBe(LOST);
});
