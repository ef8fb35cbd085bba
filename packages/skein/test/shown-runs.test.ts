// Tests how `skein durable show` prints the errors in a journal, and `skein call` a result.
import { expect, it, vi } from "vitest";
import { printResult } from "../src/cli/call-command.js";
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
