// Tests the names under which durable calls are stored (docs/COMPATIBILITY.md). A release with others would not find them.
import { expect, it } from "vitest";
import { CONSUMER, STREAMS } from "../../src/jetstream/streams.js";
import { runId } from "../../src/run-records.js";
import { readRecord, writeRecord } from "../../src/stored-record.js";

it("streams, their consumer and the ids of runs have the same names in every release", () => {
	const names = [
		"runs",
		"waits",
		"ends",
		"failed",
		"begun",
		"steps",
		"progress",
		"limits",
		"signals",
		"notes",
		"links",
		"output",
	];
	expect(STREAMS).toEqual(Object.fromEntries(names.map((name) => [name, `skein-${name}`])));
	expect(CONSUMER).toBe("nodes");
	expect(runId("1001")).toBe("fe675fe7aaee830b6fed09b64e034f84dcbdaeb429d9cccd4ebb90e15af8dd71");
});

it("the record that the queue is drained is read and written in version 1", () => {
	const drained = '{"version":1,"isDrained":true}\n';
	expect(readRecord(Buffer.from(drained)).head).toEqual({ isDrained: true });
	expect(Buffer.from(writeRecord({ isDrained: true }, new Uint8Array())).toString()).toBe(drained);
});
