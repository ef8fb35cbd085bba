import { createInspectorGate, endThreads, threadExits } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";

function setUp() {
	const [mainClock, clock] = [createVirtualClock(), createVirtualClock()];
	const gate = createInspectorGate(threadExits(), clock);
	const posted: string[] = [];
	/** Returns a function that lets the thread exit. */
	const terminate = (): (() => Promise<void>) => {
		let onExit = (): void => undefined;
		const exited = new Promise<void>((resolve) => {
			onExit = resolve;
		});
		const ended = endThreads(() => exited, mainClock);
		const exit = (): Promise<void> => {
			onExit();
			return ended;
		};
		onTestFinished(exit);
		return exit;
	};
	return { mainClock, clock, posted, terminate, post: (command: string) => gate(() => posted.push(command)) };
}

it("inspector commands wait until all terminated threads have exited, and keep their order", async () => {
	const { clock, posted, post, terminate } = setUp();
	post("enable");
	const [first, second] = [terminate(), terminate()];
	post("evaluate");
	await first();
	clock.advance(100);
	expect(posted).toEqual(["enable"]);
	await second();
	post("disconnect");
	clock.advance(1);
	expect(posted).toEqual(["enable", "evaluate", "disconnect"]);
});

it("a thread that native code holds stops delaying commands, and its late exit does not count for another", async () => {
	const { mainClock, posted, post, terminate } = setUp();
	const exit = terminate();
	mainClock.advance(250);
	post("enable");
	terminate();
	await exit();
	post("evaluate");
	expect(posted).toEqual(["enable"]);
});

it("a command waits at most 250 ms for a main thread that is blocked", () => {
	const { clock, posted, post, terminate } = setUp();
	terminate();
	post("disconnect");
	clock.advance(249);
	expect(posted).toEqual([]);
	clock.advance(1);
	expect(posted).toEqual(["disconnect"]);
});
