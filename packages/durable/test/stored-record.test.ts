// Tests records in the form in which the server keeps them (docs/COMPATIBILITY.md).
import { expect, it } from "vitest";
import type { RunHead } from "../src/run-records.js";
import { rankOf } from "../src/run-records.js";
import { readRecord, valueBytes, writeRecord } from "../src/stored-record.js";

/** A build older than 0.2.0 wrote this. It is the call `sendInvoice({ id: "1001", euros: 20 })`. */
const VERSION_1 =
	"eyJ2ZXJzaW9uIjoxLCJmdW5jdGlvbiI6InNob3Avc2VuZEludm9pY2UiLCJrZXkiOiIxMDAxIiwicmV0cmllcyI6NX0KAdwHAoJpZIVldXJvc4QxMDAxFA==";

it("a record of version 1 is read", () => {
	const { head, body } = readRecord(Buffer.from(VERSION_1, "base64"));
	expect(head).toEqual({ function: "shop/sendInvoice", key: "1001", retries: 5 });
	expect(valueBytes.toArguments(body)).toEqual([{ id: "1001", euros: 20 }]);
});

/** The release that has steps has written these: the step `charge` with the result 20, and the end of the first sleep. */
const STEPS_1 = ["eyJ2ZXJzaW9uIjoxLCJuYW1lIjoiY2hhcmdlIn0KFA==", "eyJ2ZXJzaW9uIjoxLCJuYW1lIjowfQrTAABAvegsekI="];

it("steps of version 1 are read", () => {
	const read = STEPS_1.map((text) => readRecord(Buffer.from(text, "base64")));
	expect(read.map(({ head, body }) => [head, valueBytes.toValue(body)])).toEqual([
		[{ name: "charge" }, 20],
		[{ name: 0 }, 1_798_761_600_000],
	]);
});

it("a run that a node has claimed, and the starts under a limit, are read in version 1", () => {
	const run =
		'{"version":1,"function":"shop/send","key":"7","retries":0,"priority":9,"limit":{"key":"ann","per":1000,"rate":2},"claim":{"by":"b1d7","times":2}}';
	const { head } = readRecord<RunHead>(Buffer.from(`${run}\n`));
	expect([rankOf(head)?.priority, head.claim?.times, head.limit?.rate]).toEqual([9, 2, 2]);
	const starts = readRecord(
		Buffer.from('{"version":1,"running":{"7":1798761600000},"started":[[1798761600000,41]]}\n'),
	);
	expect(starts.head).toEqual({ running: { "7": 1_798_761_600_000 }, started: [[1_798_761_600_000, 41]] });
});

it("a record names a value in the object store in version 2, which releases that do not know this refuse", () => {
	const head = { function: "shop/send", key: "7", retries: 0, value: "5f0c" };
	const text = '{"version":2,"function":"shop/send","key":"7","retries":0,"value":"5f0c"}\n';
	expect(Buffer.from(writeRecord(head, new Uint8Array())).toString()).toBe(text);
	expect(readRecord(Buffer.from(text)).head).toEqual(head);
});

it("an error, a signal or a parked run is stored in version 3, which releases that do not know these refuse", () => {
	const failed = { name: "charge", failed: true, token: 7, group: "step" };
	const parked = { function: "shop/sell", key: "7", retries: 0, isParked: true, hasJournal: true };
	for (const head of [failed, parked]) {
		const record = writeRecord(head, new Uint8Array());
		expect(Buffer.from(record).toString()).toMatch(/^\{"version":3,/);
		expect(readRecord(record).head).toEqual(head);
	}
});

it("only what 0.3.0 would handle wrongly is stored in version 4", () => {
	const run = { function: "shop/sell", key: "7", retries: 0, generation: 5, call: "0 of 9" };
	const cron = { expression: "* * * * *", timeZone: "UTC", missed: "run" };
	const versionOf = (head: object): unknown =>
		JSON.parse(Buffer.from(writeRecord(head, new Uint8Array())).toString()).version;
	const newer = [
		{ isReused: true },
		{ hasLargeEntries: true },
		{ entryValue: "5f0c" },
		{ cron: { ...cron, overlap: "skip" } },
	];
	expect(newer.map((more) => versionOf({ ...run, ...more }))).toEqual([4, 4, 4, 4]);
	expect([run, { ...run, cron }].map(versionOf)).toEqual([1, 1]);
	for (const head of newer) expect(readRecord(writeRecord(head, new Uint8Array())).head).toEqual(head);
});

it("what is written is read again, with line ends in the text and in the value", () => {
	const head = { function: "shop/sendInvoice", key: "a\nb", retries: 0 };
	const body = valueBytes.ofResult("c\nd");
	const read = readRecord(writeRecord(head, body));
	expect([read.head, valueBytes.toValue(read.body)]).toEqual([head, "c\nd"]);
});

it.each([
	["a later version", '{"version":5}\n', "a record of version 5"],
	["text of others", "hello", "data that is not a record"],
	["nothing", "", "data that is not a record"],
])("%s is refused", (_, text, named) => {
	expect(() => readRecord(Buffer.from(text))).toThrow(named);
	expect(() => readRecord(Buffer.from(text))).toThrow(expect.objectContaining({ code: "SKEIN_DURABLE_FORMAT" }));
});

it("a thrown value is stored with notes for its cycles if it would otherwise be too large for NATS", () => {
	const stored = (size: number, thrown: object): unknown => {
		const response: Record<string, unknown> = { body: "x".repeat(size) };
		response.self = response;
		const bytes = valueBytes.ofError(Object.assign(thrown, { response }));
		expect(bytes.length).toBeLessThan(1_000_000);
		return (valueBytes.toValue(bytes) as { response: typeof response }).response.self;
	};
	expect([stored(700_000, new Error("x")), stored(700_000, {})]).toEqual(["[cycle]", "[cycle]"]);
	expect(stored(400_000, new Error("x"))).toBeTypeOf("object");
});
