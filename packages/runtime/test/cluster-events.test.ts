import { expect, it } from "vitest";
import { ClusterEvents } from "../src/cluster-events.js";

const joined = (node: string) => ({ kind: "joined", node }) as const;

it("each reader gets the events since it began, in order, and then the end", async () => {
	const events = new ClusterEvents();
	const early = events.read();
	events.emit(joined("a"));
	const late = events.read();
	const next = late.next();
	events.emit(joined("b"));
	events.end();
	expect(await next).toEqual({ done: false, value: joined("b") });
	const all: string[] = [];
	for await (const { node } of early) all.push(node);
	expect(all).toEqual(["a", "b"]);
	expect(await late.next()).toEqual({ done: true, value: undefined });
	expect(await events.read().next()).toEqual({ done: true, value: undefined });
});

it("a reader that leaves its loop gets no more events, and one that does not read keeps the latest", async () => {
	const events = new ClusterEvents();
	const [one, lazy] = [events.read(), events.read()];
	events.emit(joined("a"));
	for await (const { node } of one) {
		expect(node).toBe("a");
		break;
	}
	for (let number = 0; number < 10_000; number += 1) events.emit(joined(`${number}`));
	expect(await one.next()).toEqual({ done: true, value: undefined });
	expect(await lazy.next()).toEqual({ done: false, value: joined("0") });
});
