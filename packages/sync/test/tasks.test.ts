// These tests check facts about tokio's tasks. README.md explains their numbers.
import { JoinError, type SkeinError } from "@skein/kernel";
import { describe, expect, it } from "vitest";
import { JoinMap, JoinSet, join, LocalTask, TaskTracker, taskScope, tryJoin, yieldNow } from "./words.js";

const forever = (signal: AbortSignal): Promise<never> =>
	new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
const code = (error: unknown): string => (error as SkeinError).code;

describe("a task", () => {
	it("runs although nobody awaits it, and gives its value", async () => {
		let ran = 0;
		new LocalTask(() => {
			ran += 1;
		});
		expect(await new LocalTask(() => 7)).toBe(7);
		expect(ran).toBe(1);
	});

	it("never runs when it is aborted in the turn of its making", async () => {
		let ran = false;
		const task = new LocalTask(() => {
			ran = true;
		});
		task.abort();
		await expect(task).rejects.toBeInstanceOf(JoinError);
		expect(ran).toBe(false);
	});

	it("has released what it held before its end is known, and is not finished earlier", async () => {
		let isHeld = true;
		const task = new LocalTask(async (signal) => {
			try {
				await forever(signal);
			} finally {
				await yieldNow();
				isHeld = false;
			}
		});
		await yieldNow();
		task.abort();
		task.abort();
		expect(task.isFinished()).toBe(false);
		await expect(task).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		expect([isHeld, task.isFinished()]).toEqual([false, true]);
	});

	it("keeps its value when it is aborted after its end, and its own error when it throws one", async () => {
		const task = new LocalTask(() => "done");
		await task;
		task.abort();
		expect(await task).toBe("done");
		const failing = new LocalTask(async (signal) => {
			await forever(signal).catch(() => undefined);
			throw new RangeError("of its own");
		});
		await yieldNow();
		failing.abort();
		await expect(failing).rejects.toThrow(new RangeError("of its own"));
	});

	it("starts others from inside, each once, and has an id of its own", async () => {
		const inner = await new LocalTask(() => Array.from({ length: 500 }, (_, i) => new LocalTask(() => i)));
		expect(await Promise.all(inner)).toEqual(Array.from({ length: 500 }, (_, i) => i));
		expect(new Set(inner.map((task) => task.id)).size).toBe(500);
	});

	it("can lose a race and be awaited again, and stops when it is disposed", async () => {
		let isStopped = false;
		const task = new LocalTask(async (signal) => {
			await yieldNow();
			return signal.aborted ? "late" : "value";
		});
		expect(await Promise.race([task, undefined])).toBe(undefined);
		expect(await task).toBe("value");
		const endless = new LocalTask((signal) => forever(signal).finally(() => (isStopped = true)));
		await yieldNow();
		await endless[Symbol.asyncDispose]();
		expect(isStopped).toBe(true);
	});

	it("says by its error whether it was cancelled or failed, never both", async () => {
		const task = new LocalTask(forever);
		task.abort();
		const error = (await task.settled()) as PromiseRejectedResult;
		expect([error.reason.isCancelled(), error.reason.isPanic(), error.reason.isLost()]).toEqual([true, false, false]);
	});

	it("aborts the handle that its work returned", async () => {
		const asked: unknown[] = [];
		const handle = Object.assign(new Promise<never>(() => undefined), {
			abort: (reason: unknown) => asked.push(reason),
		});
		const task = new LocalTask(() => handle);
		await yieldNow();
		task.abort("enough");
		expect(asked).toEqual(["enough"]);
	});

	it("refuses a promise, which could not be stopped", () => {
		expect(() => new LocalTask(Promise.resolve() as never)).toThrow("must be a function that takes an AbortSignal");
	});
});

describe("JoinSet", () => {
	it("gives every result once, in the order of their ends, then none, and can be used again", async () => {
		const set = new JoinSet<number>();
		for (const turns of [3, 1, 2])
			set.spawn(async () => {
				for (let turn = 0; turn < turns; turn += 1) await yieldNow();
				return turns;
			});
		expect(set.len()).toBe(3);
		expect([await set.joinNext(), await set.joinNext(), await set.joinNext(), await set.joinNext()]).toEqual([
			1,
			2,
			3,
			undefined,
		]);
		const made = [9, 8, 7].map((value) => set.spawn(() => value).id);
		const joined = [await set.joinNextWithId(), await set.joinNextWithId()].map((next) => next?.[0]);
		expect(joined).toEqual(made.slice(0, 2));
		expect(await set.joinAll()).toEqual([7]);
	});

	it("cancels the tasks that are aborted, and no others; abortAll keeps results", async () => {
		const set = new JoinSet<number>();
		const tasks = Array.from({ length: 16 }, (_, i) =>
			set.spawn(async (signal) => (i % 2 === 0 ? i : forever(signal))),
		);
		await yieldNow();
		for (const [i, task] of tasks.entries()) if (i % 2 === 1) task.abort();
		const ends = await Promise.allSettled(Array.from({ length: 16 }, () => set.joinNext()));
		expect(ends.filter((end) => end.status === "fulfilled").map(({ value }) => value)).toEqual([
			0, 2, 4, 6, 8, 10, 12, 14,
		]);
		for (let i = 0; i < 5; i += 1) set.spawn(forever);
		for (let i = 0; i < 5; i += 1) set.spawn(() => i);
		await yieldNow();
		set.abortAll();
		expect(set.len()).toBe(10);
		const after = await Promise.allSettled(Array.from({ length: 10 }, () => set.joinNext()));
		expect(after.filter((end) => end.status === "rejected").map(({ reason }) => code(reason))).toEqual(
			Array(5).fill("SKEIN_TASK_CANCELLED"),
		);
		expect(set.len()).toBe(0);
	});

	it("aborts and awaits all when it is disposed; detached tasks continue", async () => {
		const ends: string[] = [];
		const set = new JoinSet<void>();
		const work = async (signal: AbortSignal): Promise<void> => {
			await forever(signal).catch(() => ends.push("stopped"));
		};
		set.spawn(work);
		await yieldNow();
		set.detachAll();
		expect([set.len(), await set.joinNext()]).toEqual([0, undefined]);
		set.spawn(work);
		set.spawn(work);
		await yieldNow();
		await set[Symbol.asyncDispose]();
		expect(ends).toEqual(["stopped", "stopped"]);
	});

	it("joinAll throws the first error when the others have stopped", async () => {
		const set = new JoinSet<void>();
		let hasStopped = false;
		set.spawn(async (signal) => {
			await forever(signal).catch(() => undefined);
			await yieldNow();
			hasStopped = true;
		});
		set.spawn(() => {
			throw new Error("one");
		});
		await expect(set.joinAll()).rejects.toThrow("one");
		expect([hasStopped, set.len()]).toEqual([true, 0]);
	});
});

describe("JoinMap", () => {
	it("gives keys with results, replaces a task of the same key, and knows its keys", async () => {
		const map = new JoinMap<string, number>();
		map.spawn("a", () => 1);
		await yieldNow();
		map.spawn("a", () => 2);
		map.spawn("b", () => 3);
		expect([[...map.keys()], map.containsKey("b"), map.containsKey("c"), map.len()]).toEqual([
			["a", "b"],
			true,
			false,
			2,
		]);
		const seen = [await map.joinNext(), await map.joinNext(), await map.joinNext()];
		expect(seen).toEqual([
			["a", { status: "fulfilled", value: 2 }],
			["b", { status: "fulfilled", value: 3 }],
			undefined,
		]);
	});

	it("aborts the keys that match, and no others", async () => {
		const map = new JoinMap<number, number>();
		for (let key = 0; key < 6; key += 1) map.spawn(key, async (signal) => (key < 3 ? key : forever(signal)));
		await yieldNow();
		map.abortMatching((key) => key >= 3);
		const ends = new Map<number, string>();
		for (let next = await map.joinNext(); next !== undefined; next = await map.joinNext())
			ends.set(next[0], next[1].status);
		expect([...ends]).toEqual([0, 1, 2, 3, 4, 5].map((key) => [key, key < 3 ? "fulfilled" : "rejected"]));
	});
});

describe("TaskTracker", () => {
	it("waits until it is closed and empty; closing twice changes nothing", async () => {
		const tracker = new TaskTracker();
		const tokens = Array.from({ length: 5 }, () => tracker.token());
		let isOver = false;
		const over = tracker.wait().then(() => {
			isOver = true;
		});
		tokens[0]![Symbol.dispose]();
		tokens[0]![Symbol.dispose]();
		expect([tracker.len(), tracker.close(), tracker.close(), tracker.len()]).toEqual([4, true, false, 4]);
		for (const token of tokens.slice(1)) {
			await yieldNow();
			expect(isOver).toBe(false);
			token[Symbol.dispose]();
		}
		await over;
		expect([tracker.reopen(), tracker.reopen()]).toEqual([true, false]);
	});

	it("does not end a wait when it becomes empty while it is open", async () => {
		const tracker = new TaskTracker();
		let isOver = false;
		const over = tracker.wait().then(() => {
			isOver = true;
		});
		await tracker.spawn(() => undefined);
		await yieldNow();
		expect(isOver).toBe(false);
		tracker.close();
		await over;
	});
});

describe("taskScope", () => {
	it("aborts what still runs when it is left, and ends when all have stopped", async () => {
		const seen: string[] = [];
		const value = await taskScope(async (scope) => {
			scope.spawn(async (signal) => {
				await forever(signal).catch(() => undefined);
				await yieldNow();
				seen.push("stopped");
			});
			scope.own({ [Symbol.asyncDispose]: async () => void seen.push("disposed") });
			return scope.spawn(() => 5);
		});
		expect([value, seen.sort()]).toEqual([5, ["disposed", "stopped"]]);
	});

	it("throws the error of a task that nobody awaited, and not one that somebody caught", async () => {
		const fail = (): never => {
			throw new Error("lost");
		};
		await expect(taskScope(async (scope) => void scope.spawn(fail))).rejects.toThrow("lost");
		const caught = taskScope(async (scope) => {
			const task = scope.spawn(fail);
			await yieldNow();
			return Promise.resolve(task).catch((error: Error) => error.message);
		});
		expect(await caught).toBe("lost");
		const joined = taskScope((scope) => {
			scope.spawn(fail);
			return scope.join();
		});
		await expect(joined).rejects.toThrow("lost");
	});

	it("ends with the signal that it was given, and takes no task after its end", async () => {
		const controller = new AbortController();
		let kept: import("../src/task/task-scope.js").TaskScope | undefined;
		const scope = taskScope(
			async (scope) => {
				kept = scope;
				await scope.spawn(forever);
			},
			{ signal: controller.signal },
		);
		await yieldNow();
		controller.abort();
		await expect(scope).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		expect(() => kept!.spawn(() => 1)).toThrow("has exited and accepts no more tasks");
	});
});

describe("join and tryJoin", () => {
	it("give results in the order of the arguments; none at once", async () => {
		const late = async (): Promise<string> => {
			await yieldNow();
			return "late";
		};
		expect([await join(late, () => 2), await tryJoin(late, () => 2), await join()]).toEqual([
			["late", 2],
			["late", 2],
			[],
		]);
	});

	it("join lets the others end; tryJoin aborts them", async () => {
		const seen: string[] = [];
		const fail = (): never => {
			throw new Error("first");
		};
		const other = async (signal: AbortSignal): Promise<void> => {
			await yieldNow();
			await yieldNow();
			seen.push(signal.aborted ? "aborted" : "ended");
		};
		await expect(join(fail, other)).rejects.toThrow("first");
		await expect(tryJoin(fail, other)).rejects.toThrow("first");
		expect(seen).toEqual(["ended", "aborted"]);
	});
});
