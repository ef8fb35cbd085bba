import { Metadata } from "@grpc/grpc-js";
import { expect, it } from "vitest";
import { ErrorStatuses } from "../src/grpc/error-statuses.js";

/** Returns the id that the client of a call with this error receives. */
function idOf(statuses: ErrorStatuses, message: string): string {
	const { metadata } = statuses.statusOf(new Error(message), new Metadata(), Number.NaN);
	return JSON.parse(String(metadata.get("skein-problem-bin")[0])).id;
}

it("an error that fits into the trailers has no id", () => {
	expect(idOf(new ErrorStatuses(), "a".repeat(3_000))).toBeUndefined();
});

it("the oldest long errors are evicted for new ones, and the last one stays whatever its length", () => {
	const statuses = new ErrorStatuses();
	const lengthOf = (id: string): number => JSON.parse(statuses.getProblem(id)).detail.length;
	const [first, second, third] = [1, 2, 3].map(() => idOf(statuses, "a".repeat(6e6))) as [string, string, string];
	expect(() => lengthOf(first)).toThrow("the gateway retains only the latest ones");
	expect([second, third].map(lengthOf)).toEqual([6e6, 6e6]);
	expect(lengthOf(idOf(statuses, "a".repeat(20e6)))).toBe(20e6);
	expect(() => lengthOf(third)).toThrow("the gateway retains only the latest ones");
});
