// Tests keyed actors of programs that start before the nodes which they are to use.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actorOf, createRuntime, type SkeinConfig } from "skein";
import { expect, it, onTestFinished } from "vitest";
import { Cart } from "../fixtures/carts.js";

async function start(config: SkeinConfig) {
	const runtime = await createRuntime({ pool: { threads: 1 }, actors: { store: "memory:together" }, ...config });
	onTestFinished(() => runtime.shutdown());
	return runtime;
}

async function createAddress(): Promise<string> {
	const folder = await mkdtemp(join(tmpdir(), "skein-together-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	return `unix://${folder}/late.sock`;
}

it("two programs that start before their node do not make two actors for one key", async () => {
	const address = await createAddress();
	// Both have tried the address in vain when they are there.
	const programs = await Promise.all([1, 2].map(() => start({ discovery: { static: [address] } })));
	const carts = programs.map((program) => program.run(() => actorOf(Cart, "ann")));
	const added = carts.map((cart) => cart.add("pear"));
	await start({ transport: address, node: { name: "late" } });
	expect((await Promise.all(added)).toSorted()).toEqual([1, 2]);
	expect(await Promise.all(carts.map((cart) => cart.node()))).toEqual(["late", "late"]);
});

it("a program whose nodes do not come has its own actors after `discovery.joinTimeout`", async () => {
	const program = await start({ discovery: { static: [await createAddress()], joinTimeout: "500ms" } });
	expect(await program.run(() => actorOf(Cart, "bob")).add("pear")).toBe(1);
});
