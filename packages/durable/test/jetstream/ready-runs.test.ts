// Tests which of the runs with a rank is the next one.
import { expect, it } from "vitest";
import { ReadyRuns } from "../../src/jetstream/ready-runs.js";

const run = (id: string, sequence: number, priority: number, group = "") => ({
	id,
	sequence,
	rank: { priority, group },
});
const takeAll = (ready: ReadyRuns, now = 0, lowest = Number.NEGATIVE_INFINITY): string[] => {
	const ids: string[] = [];
	for (let next = ready.take(now, lowest); next !== undefined; next = ready.take(now, lowest)) ids.push(next.id);
	return ids;
};

it("higher priorities go first, and older runs before newer ones", () => {
	const ready = new ReadyRuns();
	for (const one of [run("a", 1, 0, "x"), run("b", 2, 5), run("c", 3, -1), run("d", 4, 5, "x"), run("e", 5, 5)])
		ready.add(one);
	expect(takeAll(ready, 0, 0)).toEqual(["b", "d", "e", "a"]);
	expect([takeAll(ready), ready.isEmpty]).toEqual([["c"], true]);
});

it("a group whose limit is reached is skipped until its time has come, or until it is freed", () => {
	const ready = new ReadyRuns();
	for (const one of [run("a", 1, 9, "x"), run("b", 2, 0, "y")]) ready.add(one);
	ready.hold("x", 100);
	expect([takeAll(ready, 99), ready.nextTime(99)]).toEqual([["b"], 100]);
	expect([takeAll(ready, 100), ready.nextTime(100)]).toEqual([["a"], Number.POSITIVE_INFINITY]);
	ready.add(run("c", 3, 0, "x"));
	ready.hold("x", 500);
	ready.free("x");
	expect(takeAll(ready, 100)).toEqual(["c"]);
});

it("a requeued run goes before the others of its queue, and one that was replaced is gone", () => {
	const ready = new ReadyRuns();
	for (const sequence of [1, 2, 3]) ready.add(run(`run ${sequence}`, sequence, 1));
	ready.putBack(ready.take(0, 0)!);
	ready.remove(run("run 2", 7, 1));
	expect(takeAll(ready)).toEqual(["run 1", "run 3"]);
});

it("a record that is delivered again keeps its place, and a later record of a run goes to the end", () => {
	const ready = new ReadyRuns();
	for (const one of [run("a", 1, 0), run("b", 2, 0), run("c", 3, 0), run("a", 1, 0), run("b", 4, 0)]) ready.add(one);
	expect(takeAll(ready)).toEqual(["a", "c", "b"]);
});

it("a locked group is skipped, even if it is freed", () => {
	const ready = new ReadyRuns();
	for (const one of [run("a", 1, 0, "x"), run("b", 2, 0)]) ready.add(one);
	for (const group of ["x", ""]) ready.lock(group);
	ready.free("x");
	expect(takeAll(ready)).toEqual(["b"]);
	ready.unlock("x");
	expect(takeAll(ready)).toEqual(["a"]);
});

it("a run that has a slot of its limit passes those that wait for one, whatever their priority", () => {
	const ready = new ReadyRuns();
	for (const one of [run("urgent", 1, 9, "x"), run("next", 2, 0, "x"), run("lost", 3, 0, "x")]) ready.add(one);
	ready.hold("x", 100, ["running", "lost"]);
	expect(takeAll(ready)).toEqual(["lost"]);
});

it("a run that is put back does not displace a later record of it", () => {
	const ready = new ReadyRuns();
	ready.add(run("a", 1, 0, "x"));
	const refused = ready.take(0, 0)!;
	ready.add(run("a", 2, 0, "x"));
	ready.putBack(refused);
	expect([ready.take(0, 0)?.sequence, ready.isEmpty]).toEqual([2, true]);
});
