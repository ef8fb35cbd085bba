// Tests calls that look right, but could lose a message, hang or lock nothing.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
	advance,
	Mutex,
	mpsc,
	noMatch,
	now,
	pause,
	resume,
	Semaphore,
	select,
	sleep,
	sleepUntil,
	timeout,
	timeoutAt,
} from "../src/index.js";

let warnings: string[];
beforeEach(() => {
	warnings = [];
	vi.spyOn(process, "emitWarning").mockImplementation((message) => void warnings.push(String(message)));
	pause();
});
afterEach(() => {
	resume();
	vi.restoreAllMocks();
});

function filled(...values: number[]) {
	const [sender, receiver] = mpsc<number>(10);
	for (const value of values) sender.trySend(value);
	return receiver;
}

it("an async branch that loses gives back the message that it only passes on", async () => {
	const [a, b] = [filled(1, 2, 3), filled(4, 5, 6)];
	const got = { a: [] as unknown[], b: [] as unknown[] };
	while (a.len() + b.len() > 0) {
		const { branch, value } = await select({
			a: async (signal) => a.receive({ signal }),
			b: async () => await b.receive(),
		});
		got[branch].push(value);
	}
	expect([got, warnings]).toEqual([{ a: [1, 2, 3], b: [4, 5, 6] }, []]);
});

it("a message that a losing branch may have handled does not come twice, and a lost result is reported", async () => {
	const receiver = filled(1, 2, 3, 4);
	await select({
		winner: () => 0,
		maps: () => receiver.receive().then(String),
		handles: async () => void (await receiver.receive()),
		filters: () => receiver.receive().then(() => noMatch),
		async slow() {
			const message = await receiver.receive();
			await sleep("1s");
			return message;
		},
	});
	await advance("1s");
	expect([receiver.len(), warnings.map((text) => text.split('"')[1])]).toEqual([0, ["maps", "slow"]]);
});

it("an instant may be a Date, and Unix time gets a warning", async () => {
	const start = now();
	await sleepUntil(new Date(Date.now() + 3_600_000));
	expect((now() - start) / 3_600_000).toBeCloseTo(1, 1);
	await timeoutAt(Number.MAX_SAFE_INTEGER, () => 1);
	expect(warnings).toEqual([]);
	await timeoutAt(now() + Date.now(), () => 1);
	expect(warnings).toEqual([expect.stringContaining("not Date.now()")]);
});

it("timeout says why it takes no promise", () =>
	expect(timeout("1s", Promise.resolve() as never)).rejects.toThrow("a promise cannot be cancelled"));

it.each([
	["a name in place of its value", () => new Mutex({ name: "count" }), "locks only this thread"],
	["a callback", () => new Mutex().lock((() => 1) as never), "takes no callback"],
	["a count", () => new Semaphore(2).acquire(2 as never), "acquireMany"],
])("a lock warns of %s", async (_, mistake, text) => {
	await new Mutex({ name: "ann" }, {}).lock();
	await new Mutex({ name: "ann", age: 3 }).lock({});
	expect(warnings).toEqual([]);
	await mistake();
	expect(warnings).toEqual([expect.stringContaining(text)]);
});
