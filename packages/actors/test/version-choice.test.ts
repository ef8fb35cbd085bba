// Tests in which version reminders are stored while nodes of 0.3.0 come and go.
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { VersionChoice } from "../src/reminders/version-choice.js";

const MINUTE = 60_000;

function setUp() {
	const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	onTestFinished(() => warn.mockRestore());
	const clock = createVirtualClock();
	let oldNodes: readonly string[] = [];
	const choice = new VersionChoice(clock, () => oldNodes);
	const setOldNodes = (...names: string[]): void => {
		oldNodes = names;
		choice.update();
	};
	return { warn, clock, choice, setOldNodes };
}

it("keeps version 1 for an hour after the last old node has left, however long that node was there", () => {
	const { warn, clock, choice, setOldNodes } = setUp();
	setOldNodes("b");
	expect(choice.choose()).toBe(1);
	clock.advance(300 * MINUTE);
	setOldNodes();
	clock.advance(59 * MINUTE);
	expect(choice.choose()).toBe(1);
	setOldNodes("b");
	setOldNodes();
	clock.advance(59 * MINUTE);
	expect(choice.choose()).toBe(1);
	clock.advance(MINUTE);
	expect(choice.choose()).toBe(2);
	expect(warn).not.toHaveBeenCalled();
});

it("warns once if an old node joins after version 2 was stored", () => {
	const { warn, choice, setOldNodes } = setUp();
	expect(choice.choose()).toBe(2);
	setOldNodes("b");
	expect(choice.choose()).toBe(1);
	expect(warn.mock.calls.map(([message]) => message)).toEqual([expect.stringMatching(/^node b runs Skein 0\.3/)]);
});
