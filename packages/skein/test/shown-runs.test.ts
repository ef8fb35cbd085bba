// Tests how `skein durable show` prints the errors in a journal, and `skein call` a result.
import { expect, it, vi } from "vitest";
import { printResult } from "../src/cli/call-command.js";
import { printTable } from "../src/cli/printing.js";
import { writeJournalLine } from "../src/cli/stored-runs.js";
import { printJsonWithNotes } from "../src/cli/terminal.js";

it("JSON has a note in place of a cycle, and shared objects twice if there is none", () => {
	using log = vi.spyOn(console, "log").mockReturnValue();
	const request = { to: "bank", errors: new Set<Error>() };
	printJsonWithNotes([request, request]);
	const error = Object.assign(new Error("declined"), { request });
	request.errors.add(error);
	printJsonWithNotes({ error });
	expect(log.mock.calls.flat()).toEqual([
		'[{"to":"bank","errors":[]},{"to":"bank","errors":[]}]',
		'{"error":{"name":"Error","message":"declined","request":{"to":"bank","errors":["[cycle]"]}}}',
	]);
});

it("a table has more rows than a function can take arguments", () => {
	const lines: string[] = [];
	const rows = Array.from({ length: 300_000 }, (_, at) => ({ key: `${at}`, status: "completed" }));
	printTable(rows, (line) => lines.push(line));
	expect([lines.length, lines[0], lines.at(-1)]).toEqual([300_001, "KEY     STATUS", "299999  completed"]);
});

it("a message of several lines stays on the line of its step", () => {
	const error = new Error("[\n  invalid\n]");
	expect(writeJournalLine({ at: "now", what: "step", name: "check", error })).toBe(
		"now  step check failed with Error: [ invalid ]",
	);
});

it("a result in JSON comes with a warning for each kind of value that it has lost", () => {
	using log = vi.spyOn(console, "log").mockReturnValue();
	using error = vi.spyOn(console, "error").mockReturnValue();
	printResult([Float64Array.of(Number.NaN, Number.NaN), new Blob(["a"]), new TextEncoder().encode("a").buffer], true);
	expect(log.mock.calls.flat()).toEqual(['[[null,null],{},"YQ=="]']);
	expect(error.mock.calls.flat()).toEqual([expect.stringContaining("no NaN"), expect.stringContaining("no Blob")]);
});
