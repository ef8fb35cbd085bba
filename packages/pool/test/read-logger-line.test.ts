import { expect, it } from "vitest";
import { readLoggerLine } from "../dist/thread/forward-logs.js";

it.each([
	['{"level":30,"time":1766500000000,"msg":"ready","port":80}\n', { level: "info", message: "ready", port: 80 }],
	['{"level":"fatal","msg":"over"}\n', { level: "error", message: "over" }],
	['{"level":20}\n', { level: "debug", message: "" }],
	['{"level":40,"msg":{"a":1}}\n', { level: "warn", message: "[object Object]" }],
	['{"level":30,"msg":"one"}\n{"level":30,"msg":"two"}\n', undefined],
	['{"level":30,"msg":"no end"}', undefined],
	['{"level":30, no JSON}\n', undefined],
	["plain text\n", undefined],
	[new Uint8Array(2), undefined],
])("a logger's line is told from other text: %j", (text, said) => {
	expect(readLoggerLine(text)).toEqual(said);
});
