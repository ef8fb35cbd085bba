/** The suite that every store for the states of actors must pass. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import type { StateStore } from "@skein/kernel";
import type { TestRunner } from "../transport/transport-conformance.js";

/** How `stateStoreConformance` opens a store. */
export interface StateStoreSuiteOptions {
	/** Opens the same store each time, as another node would. */
	open(): StateStore | Promise<StateStore>;
	/** Why the store cannot be tested here. Every case is then skipped with this reason. */
	readonly missing?: string | undefined;
}

/** Two nodes that use the same store, and a name under which nothing is saved. */
interface Stage {
	readonly store: StateStore;
	readonly other: StateStore;
	readonly name: string;
}

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

async function textIn(store: StateStore, name: string): Promise<string | undefined> {
	const found = await store.load(name);
	return found && new TextDecoder().decode(found.bytes);
}

async function save(store: StateStore, name: string, text: string, revision: number): Promise<number> {
	const next = await store.save(name, bytesOf(text), revision);
	assert.ok(next !== undefined, `"${text}" was not saved, although the store has revision ${revision}`);
	assert.ok(next > revision, `revision ${next} follows ${revision}`);
	return next;
}

const cases: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
	async "are read as they were written last"({ store, other, name }) {
		assert.equal(await store.load(name), undefined);
		const first = await save(store, name, "one", 0);
		const second = await save(store, name, "two", first);
		assert.deepEqual([await textIn(other, name), (await other.load(name))?.revision], ["two", second]);
		assert.equal(await store.load(`${name}0`), undefined);
		if (other.names === undefined) return;
		const names: string[] = [];
		for await (const one of other.names()) names.push(one);
		assert.ok(names.includes(name), "names() lacks a state that was saved");
	},
	async "keep every byte"({ store, other, name }) {
		const bytes = Uint8Array.from({ length: 100_000 }, (_, index) => index % 256);
		await store.save(name, bytes, 0);
		assert.ok(Buffer.from(bytes).equals((await other.load(name))!.bytes), "other bytes came back");
	},
	async "tell a writer that another was first, and keep what that one wrote"({ store, other, name }) {
		const known = await save(store, name, "start", 0);
		assert.equal(await other.save(name, bytesOf("none was there"), 0), undefined);
		const writers = Array.from({ length: 10 }, (_, at) => (at % 2 === 0 ? store : other));
		const all = await Promise.all(writers.map((writer, at) => writer.save(name, bytesOf(String(at)), known)));
		const winners = all.flatMap((revision, at) => (revision === undefined ? [] : [String(at)]));
		assert.deepEqual(winners, [await textIn(store, name)], "one writer wins, and its state is there");
		const last = await save(store, name, "later", all.find((revision) => revision !== undefined)!);
		assert.equal(await other.save(name, bytesOf("old"), known), undefined, "this revision is long gone");
		assert.deepEqual([await textIn(other, name), (await other.load(name))?.revision], ["later", last]);
	},
	async "are saved or refused one by one in a batch, if the store has saveMany"({ store, other, name }) {
		const [fresh, current, stale, taken, absent] = [`${name}e`, `${name}d`, `${name}c`, `${name}b`, `${name}a`];
		const known = await save(other, current, "old", 0);
		const outdated = await save(other, stale, "older", 0);
		await Promise.all([save(other, stale, "old", outdated), save(other, taken, "old", 0)]);
		const expected = [
			[fresh, 0],
			[stale, outdated],
			[current, known],
			[taken, 0],
			[absent, known],
		] as const;
		const writes = expected.map(([key, revision], at) => ({ name: key, revision, bytes: bytesOf(`new ${10 ** at}`) }));
		const results = await (store.saveMany?.(writes) ??
			Promise.all(writes.map((one) => store.save(one.name, one.bytes, one.revision))));
		const texts = await Promise.all(writes.map((one) => textIn(other, one.name)));
		assert.deepEqual(texts, ["new 1", "old", "new 100", "old", undefined]);
		const [first, third] = await Promise.all([other.load(fresh), other.load(current)]);
		assert.deepEqual(results, [first?.revision, undefined, third?.revision, undefined, undefined]);
		assert.ok(third!.revision > known, `revision ${third!.revision} follows ${known}`);
	},
	async "are gone when they are deleted, unless another has written"({ store, other, name }) {
		const first = await save(store, name, "one", 0);
		const second = await save(other, name, "two", first);
		assert.equal(await store.delete(name, first), false);
		assert.equal(await textIn(store, name), "two");
		assert.equal(await store.delete(name, second), true);
		assert.equal(await other.load(name), undefined);
		assert.equal(await store.delete(name, 0), true);
		assert.equal(await other.save(name, bytesOf("old"), second), undefined);
		await save(store, name, "new", 0);
	},
};

/**
 * Defines the conformance tests for a custom store of actor state.
 * @example stateStoreConformance({ describe, it }, "redis", { open: () => openRedisStore("redis://localhost") });
 */
export function stateStoreConformance(
	{ describe, it }: TestRunner,
	name: string,
	options: StateStoreSuiteOptions,
): void {
	describe(`states in ${name}`, () => {
		for (const [behaviour, run] of Object.entries(cases)) {
			it(behaviour, async (context) => {
				if (options.missing !== undefined) return context.skip(options.missing);
				const [store, other] = [await options.open(), await options.open()];
				try {
					await run({ store, other, name: randomUUID().replaceAll("-", "") });
				} finally {
					await Promise.all([store.close(), other.close()]);
				}
			});
		}
	});
}
