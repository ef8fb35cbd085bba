// Tests how `skein durable show` prints the errors in a journal.
import { expect, it, vi } from "vitest";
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
