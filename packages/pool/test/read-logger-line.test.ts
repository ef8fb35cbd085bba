import { expect, it } from "vitest";
import { describeLine, readLoggerLine } from "../dist/thread/forward-logs.js";

it.each([
	['{"level":30,"time":1766500000000,"msg":"ready","port":80}\n', { level: "info", message: "ready", port: 80 }],
	['{"level":"fatal","msg":"over"}\n', { level: "error", message: "over" }],
	['{"level":30,"msg":1234567890123456789}\n', { level: "info", message: "1234567890123456789" }],
	['{"level":20}\n', { level: "debug", message: "" }],
	['{"level":40,"msg":{"a":1}}\n', { level: "warn", message: "[object Object]" }],
	['{"level":30,"msg":"one"}\n{"level":30,"msg":"two"}\n', undefined],
	['{"level":30,"msg":"no end"}', undefined],
	['{"level":30, no JSON}\n', undefined],
	["plain text\n", undefined],
	[new Uint8Array(2), undefined],
])("a logger's line is distinguished from other text: %j", (text, expected) => {
	expect(readLoggerLine(text)).toEqual(expected);
});

it("keeps the digits of long integers, and fields whose names the log uses", () => {
	const numbers = '"id":-1234567890123456789,"text":"\\":1234567890123456789","share":0.30000000000000004';
	const line = JSON.stringify(
		describeLine("a", readLoggerLine(`{"level":30,${numbers},"node":"db","message":"why","msg":"what"}\n`)!),
	);
	expect(line).toContain(numbers);
	expect(JSON.parse(line)).toMatchObject({ node: "a", message: "what", "fields.node": "db", "fields.message": "why" });
});
