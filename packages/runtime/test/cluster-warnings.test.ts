import type { KnownAddress } from "@skein/cluster";
import { createVirtualClock } from "@skein/testkit";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { ClusterWarnings } from "../src/engine/cluster-warnings.js";

const warnings: string[] = [];
beforeEach(() => {
	warnings.length = 0;
	vi.spyOn(process, "emitWarning").mockImplementation((warning) => void warnings.push(String(warning)));
});
afterEach(() => void vi.restoreAllMocks());

it("reports each refusal once", () => {
	const clusterWarnings = new ClusterWarnings(() => ({ nodes: [], addresses: [] }), createVirtualClock());
	for (const node of ["tcp://a:1", "a", "a"])
		clusterWarnings.onEvent({ kind: "refused", node, reason: "it has another `secret`" });
	clusterWarnings.onEvent({ kind: "lost", node: "a" });
	expect(warnings).toEqual(["no link to a node: it has another `secret`"]);
});

it("warns within five seconds about an address that does not respond, and about no other", () => {
	const clock = createVirtualClock();
	const addresses: KnownAddress[] = [
		{ uri: "tcp://a:1", state: "silent", reason: "nobody listens there" },
		{ uri: "tcp://b:1", state: "known" },
		{ uri: "tcp://c:1", state: "met" },
		{ uri: "tcp://d:1", state: "refused", reason: "it has another `secret`" },
	];
	new ClusterWarnings(() => ({ nodes: [], addresses }), clock).open();
	clock.advance(5_000);
	expect(warnings).toEqual([
		expect.stringContaining("the configured address tcp://a:1: nobody listens there"),
		expect.stringContaining("the configured address tcp://b:1: no response yet"),
	]);
});

it("does not warn of an address whose node has responded and then ended", () => {
	const clock = createVirtualClock();
	let addresses: KnownAddress[] = [{ uri: "tcp://a:1", state: "met" }];
	const clusterWarnings = new ClusterWarnings(() => ({ nodes: [], addresses }), clock);
	clusterWarnings.open();
	clusterWarnings.onEvent({ kind: "met", node: "a" });
	addresses = [{ uri: "tcp://a:1", state: "silent", reason: "nobody listens there" }];
	clock.advance(5_000);
	expect(warnings).toEqual([]);
});
