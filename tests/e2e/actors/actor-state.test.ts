// Tests saved states of actors. Two programs without nodes use the same files, and
// each has its own actors.
import { mkdtemp, readdir, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ActorRef, actorOf, createRuntime, type Runtime } from "skein";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Cart } from "../fixtures/carts.js";

const folder = await mkdtemp(join(tmpdir(), "skein-state-"));
let one: Runtime;
let other: Runtime;
beforeAll(async () => {
	const create = () => createRuntime({ pool: { threads: 1 }, actors: { store: `file:${folder}` } });
	[one, other] = await Promise.all([create(), create()]);
});
afterAll(async () => {
	await Promise.all([one.shutdown(), other.shutdown()]);
	await rm(folder, { recursive: true });
});

const cartIn = (runtime: Runtime, key: string): ActorRef<Cart> => runtime.run(() => actorOf(Cart, key));

it("a write that lost a race fails, its actor ends, and the next call finds what was written", async () => {
	const [cart, neighbour] = [cartIn(one, "ann"), cartIn(one, "bob")];
	await Promise.all([cart.add("pear"), neighbour.add("pear")]);
	expect(await cartIn(other, "ann").add("of the other")).toBe(2);
	await expect(cart.add("plum")).rejects.toMatchObject({ code: "SKEIN_ACTOR_STATE_CONFLICT" });
	expect(await cart.add("fig")).toBe(3);
	expect(await cart.read()).toEqual(["pear", "of the other", "fig"]);
	expect(await neighbour.add("plum")).toBe(2);
});

it("a write that fails otherwise leaves the new value in memory and the old one in the store", async () => {
	const before = await readdir(folder);
	const cart = cartIn(one, "cut");
	await cart.add("pear");
	const [name] = (await readdir(folder)).filter((found) => !before.includes(found));
	const place = join(folder, name!);
	await rename(place, `${place}.away`);
	await writeFile(place, "");
	await expect(cart.add("plum")).rejects.toThrow(/ENOTDIR/);
	expect(await cart.read()).toEqual(["pear", "plum"]);
	await rm(place);
	await rename(`${place}.away`, place);
	expect(await cartIn(other, "cut").read()).toEqual(["pear"]);
	expect(await cart.add("fig")).toBe(3);
});

it("what is cleared is gone, and the value is the initial one again", async () => {
	const cart = cartIn(one, "done");
	await cart.add("pear");
	await cart.clear();
	expect(await cartIn(other, "done").read()).toEqual([]);
	expect(await cart.add("plum")).toBe(1);
	expect(await cart.saveTwice("fig")).toEqual(["plum", "fig"]);
});

it("an actor without a key has a state that it cannot save", async () => {
	const cart = one.place().spawnActor(Cart, "spawned");
	await expect(cart.add("pear")).rejects.toMatchObject({ code: "SKEIN_ACTOR_STATE" });
	expect(await cart.read()).toEqual(["pear"]);
	expect(new Cart("here").read()).toEqual([]);
});
