import { expect, it, vi } from "vitest";
import "../../src/bind-to-run.js";

const workflow = vi.hoisted(() => ({ fence: {} }));
vi.mock("@skein/runtime/seam", () => ({ findCurrentTask: () => workflow }));
vi.mock("../../src/journal/own-work.js", () => ({}));

type Job = (...args: never[]) => unknown;
const bindJob = Reflect.get(globalThis, "__skein_job") as (job: Job) => Job;
/** What libraries ask of a callback. `async.retry`, for one, waits for a callback unless the job is `async`. */
const inspect = (job: Job): unknown[] => [
	job.length,
	String(job),
	job.constructor,
	Reflect.get(job, Symbol.toStringTag),
];

it.each<Job>([() => 1, async () => 1, (_options: unknown) => 1])("a bound job looks like the original: %s", (job) => {
	const bound = bindJob(job);
	expect(bound).not.toBe(job);
	expect(inspect(bound)).toEqual(inspect(job));
});
