/** Large and unusual values, keys and names. */
import { createHash, randomBytes } from "node:crypto";
import { expect } from "vitest";
import { bytesOf } from "./fake-node.js";
import { type Declare, FUNCTION, forever, HOUR } from "./store-under-test.js";

/** Three times what a NATS server takes in a message. */
const LARGE = randomBytes(3 * 1024 * 1024);
const hashOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");
const HASH = hashOf(LARGE);

const ODD_TEXTS = {
	"a NUL": "a\0b",
	"a lone surrogate": "a\ud800b",
	"quotes, wildcards and line breaks": `'"\\ ? $1 %_ *.> \r\n skein.runs 🧶`,
	"20,000 characters": randomBytes(10_000).toString("hex"),
};

export function valueCases(it: Declare): void {
	it("arguments of 3 MiB outlast a delay, a sleep, a failure and the end", async (world) => {
		const node = await world.node();
		const id = await world.add("k", { args: LARGE, delay: 1 });
		await world.add("k", { args: LARGE });
		await (await world.expectNext(node, id)).sleep(0);
		await (await world.expectNext(node, id)).fail();
		await world.store.retry(id);
		const last = await world.expectNext(node, id);
		await last.complete();
		expect([last.args, (await world.store.history(id))!.args].map(hashOf)).toEqual([HASH, HASH]);
	});

	it("a step and a child can have results of 3 MiB", async (world) => {
		const node = await world.node();
		const parent = await world.start(node);
		const child = await world.expectNext(node, await world.call(parent, 0));
		await child.complete(LARGE);
		const { bytes } = await node.store.ended(child.id, forever());
		await parent.write({ group: "run", name: child.id, bytes });
		await parent.write({ group: "step", name: "encode", bytes: LARGE });
		await parent.sleep(0);
		const replay = await world.expectNext(node, parent.id);
		expect((await replay.open()).slice(1).map((entry) => hashOf(entry.bytes))).toEqual([HASH, HASH]);
		await replay.complete();
		const { journal } = (await world.store.history(parent.id))!;
		expect(journal.filter((entry) => hashOf(entry.bytes) === HASH)).toHaveLength(2);
	});

	it("empty bytes, and bytes that are a part of larger ones, come back as they were", async (world) => {
		const node = await world.node();
		for (const bytes of [new Uint8Array(), Uint8Array.of(9, 0, 10, 255, 9).subarray(1, 4)]) {
			const attempt = await world.start(node, undefined, { args: bytes });
			const { id } = attempt;
			await attempt.write({ group: "step", name: "step", bytes });
			await attempt.run.report(bytes);
			await world.store.signal(id, { name: "signal", bytes });
			const [signal] = await world.store.signals(id, 0, forever());
			await attempt.complete(bytes);
			const [end, report] = [await world.store.ended(id, forever()), await world.store.progress(id, 0, forever())];
			const [step] = (await world.store.history(id))!.journal;
			for (const read of [attempt.args, signal!.bytes, end.bytes, report!.bytes, step!.bytes]) {
				expect(read).toBeInstanceOf(Uint8Array);
				expect([...read]).toEqual([...bytes]);
			}
		}
	});

	it("keys, names and errors can be empty", async (world) => {
		const attempt = await world.start(await world.node(), "");
		const { id } = attempt;
		for (const key of ["", "", undefined]) await world.store.signal(id, { name: "", key, bytes: bytesOf("") });
		expect(await world.store.signals(id, 0)).toMatchObject([{ name: "" }, { name: "" }]);
		await attempt.write({ group: "step", name: "", failed: true });
		await attempt.fail("");
		expect(await world.store.find(id)).toMatchObject({ key: "", status: "failed", errors: [{ message: "" }] });
		expect([await world.store.findByKey(""), await world.store.retryStep(id, "")]).toEqual([[id], true]);
	});

	for (const [what, text] of Object.entries(ODD_TEXTS))
		it(`keys and names can have ${what}`, async (world) => {
			const node = await world.node();
			const limit = { key: text, concurrency: 1, rate: 9, per: 1_000 };
			const attempt = await world.start(node, text, { head: { limit } });
			const { id } = attempt;
			expect(attempt.head).toMatchObject({ key: text, limit });
			expect(await world.add(text.slice(0, 1), { delay: HOUR })).not.toBe(id);
			expect([await world.store.findByKey(text), await world.store.findByKey(text, [FUNCTION])]).toEqual([[id], [id]]);
			for (const key of [text, text, `${text}!`]) await world.store.signal(id, { name: text, key, bytes: bytesOf("") });
			expect(await world.store.signals(id, 0, forever())).toMatchObject([{ name: text }, { name: text }]);
			await attempt.write({ group: "step", name: text, failed: true });
			await attempt.fail(text);
			expect(await world.store.find(id)).toMatchObject({ key: text, errors: [{ message: text }] });
			expect(await world.store.retryStep(id, text)).toBe(true);
		});
}
