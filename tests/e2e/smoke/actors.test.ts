// Tests actors end to end: an actor on a node of its own outlives that node, with its saved state.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actorOf, createRuntime } from "skein";
import { expect, it, onTestFinished, vi } from "vitest";
import { fixture, startNode } from "../../support/start-node.js";
import { Cart } from "../fixtures/carts.js";

it("an actor continues on another node with its saved state after kill -9", async () => {
	const directory = await mkdtemp(join(tmpdir(), "skein-smoke-"));
	onTestFinished(() => rm(directory, { recursive: true }));
	vi.stubEnv("SKEIN_ACTORS_STORE", `file:${directory}`);
	await using a = await startNode("a", "tcp://127.0.0.1:0", "--entry", fixture("carts.ts"));
	await using b = await startNode("b", "tcp://127.0.0.1:0", "--entry", fixture("carts.ts"), "--seed", a.address);
	vi.unstubAllEnvs();
	await using runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: [a.address, b.address] } });
	const names = () => runtime.nodes().map(({ name }) => name);
	await expect.poll(names).toEqual(expect.arrayContaining(["a", "b"]));

	const cart = runtime.run(() => actorOf(Cart, "ann"));
	await cart.add("pear");
	const home = await cart.node();
	await (home === "a" ? a : b).kill();
	await expect.poll(names).not.toContain(home);

	await cart.add("plum");
	expect([await cart.read(), await cart.node()]).toEqual([["pear", "plum"], home === "a" ? "b" : "a"]);
});
