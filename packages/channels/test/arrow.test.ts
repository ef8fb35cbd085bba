// Tests record batches of Apache Arrow as messages.
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { arrow, channel } from "@skein/channels";
import { type RecordBatch, tableFromArrays } from "apache-arrow";
import { expect, it } from "vitest";

let opened = 0;
const open = (length = 10_000) => channel(`memory://batches-${++opened}`, { of: arrow<RecordBatch>(length), slots: 2 });
const wrong = expect.objectContaining({ code: "SKEIN_CHANNEL_MESSAGE" });

const rows = [
	{ id: 1, price: 1.5, name: "ä" },
	{ id: 2, price: Number.NaN, name: "b" },
	{ id: 3, price: -3, name: "ä" },
];
const table = tableFromArrays({
	id: Int32Array.from(rows, ({ id }) => id),
	price: Float64Array.from(rows, ({ price }) => price),
	name: rows.map(({ name }) => name),
});
const batch = table.batches[0]! as RecordBatch;
const rowsOf = (one: RecordBatch | undefined) => one?.toArray().map((row) => row?.toJSON());

it("a received batch is a copy with the same rows", async () => {
	const batches = open();
	const parts = [batch, batch.slice(1, 3), batch.slice(0, 0)];
	for (const part of parts) {
		await batches.send(part as RecordBatch);
		const received = await batches.receive();
		expect(rowsOf(received)).toEqual(rowsOf(part as RecordBatch));
		expect(received!.data.children[1]!.values.buffer).toBeInstanceOf(ArrayBuffer);
	}
});

it("a batch is read in the slot, without a copy of its columns", async () => {
	const batches = open();
	await batches.send(batch);
	for await (const frame of batches) {
		expect(rowsOf(frame.data.batch)).toEqual(rows);
		const prices = frame.data.batch.getChild("price")!.data[0]!.values as Float64Array;
		expect(prices.buffer).toBe(frame.data.bytes.buffer);
		frame.release();
		break;
	}
});

it("other values and batches that are too long are refused", async () => {
	const batches = open(500);
	await expect(batches.send(batch)).rejects.toThrow("at most 500 bytes, but this record batch needs 792");
	await expect(batches.send(table as unknown as RecordBatch)).rejects.toEqual(wrong);
	await expect(batches.send(undefined as unknown as RecordBatch)).rejects.toEqual(wrong);
	// `require` loads the package a second time.
	const again = createRequire(import.meta.url)("apache-arrow") as typeof import("apache-arrow");
	const other = again.tableFromArrays({ id: Int32Array.of(1) }).batches[0]!;
	await expect(batches.send(other as RecordBatch)).rejects.toEqual(wrong);
});

it("a message that is not a batch fails when it is read", async () => {
	const batches = open();
	const slot = await batches.claim();
	slot.data.bytes.fill(7);
	slot.commit(100);
	await expect(batches.receive()).rejects.toEqual(wrong);
});

it("a program that uses `require` gets batches of the package that it has loaded", () => {
	const program = `
		const { RecordBatch, tableFromArrays } = require("apache-arrow");
		import("@skein/channels").then(async ({ arrow, channel }) => {
			const batches = channel("memory://required", { of: arrow(10_000) });
			await batches.send(tableFromArrays({ id: Int32Array.of(7) }).batches[0]);
			const batch = await batches.receive();
			console.log(Object.getPrototypeOf(batch) === RecordBatch.prototype, batch.get(0).id);
		});`;
	expect(run(program)).toBe("true 7\n");
});

it("the error without the package says how to install it", () => {
	const program = `
		const Module = require("node:module");
		const find = Module._resolveFilename;
		Module._resolveFilename = (name, ...rest) => {
			if (name === "apache-arrow") throw new Error("not found");
			return find(name, ...rest);
		};
		import("@skein/channels").then(({ arrow }) => arrow(10)).catch(({ code, message }) => console.log(code, message));`;
	expect(run(program)).toMatch(/^SKEIN_CHANNEL_INVALID .* `npm install apache-arrow`\n$/);
});

function run(program: string): string {
	const flags = ["--input-type=commonjs", "-e", program];
	return execFileSync(process.execPath, flags, { cwd: import.meta.dirname, encoding: "utf8" });
}
