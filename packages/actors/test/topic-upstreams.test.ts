// Tests how a program receives topics from a node. The node's functions are called directly.
import { ByteWriter, encodeValue } from "@skein/codec";
import { LARGE_FRAME_BYTES, SkeinError } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { Feed } from "../src/topics/feed.js";
import { FeedReceiver } from "../src/topics/feed-receiver.js";
import { Positions } from "../src/topics/positions.js";
import { Subscribers, Subscription } from "../src/topics/subscriptions.js";
import type { FeedValues } from "../src/topics/topic-calls.js";
import { openFeedUpstream, openStreamsUpstream, type TopicNode } from "../src/topics/upstreams.js";

const value = (first: number, length = 1): Uint8Array => new Uint8Array(length).fill(first);
const clock = createVirtualClock();
const unnumbered = (...firsts: number[]) => firsts.map((first) => [value(first), undefined]);
const abortable = (stream: AsyncGenerator) => Object.assign(stream, { abort: () => undefined });

it("a feed sends each value once, and marks where a subscription begins", async () => {
	const node = new Subscribers();
	const feed = new Feed(node, new Positions(clock));
	const batches = feed.read(new AbortController().signal);
	await batches.next();
	feed.follow("a", 1);
	node.deliver("a", value(1));
	feed.follow("a", 2);
	node.deliver("a", value(2));
	node.deliver("b", value(3));
	feed.unfollow("a", 1);
	node.deliver("a", value(4));
	feed.unfollow("a", 2);
	node.deliver("a", value(5));
	expect((await batches.next()).value).toEqual([1, ["a", unnumbered(1), 0], 2, ["a", unnumbered(2, 4), 0]]);
});

it("a feed that is not read drops the oldest values, and sends the rest in bounded batches", async () => {
	const node = new Subscribers();
	const feed = new Feed(node, new Positions(clock));
	const batches = feed.read(new AbortController().signal);
	await batches.next();
	feed.follow("a", 1);
	await batches.next();
	const kilobyte = value(1, 1_024);
	for (let sent = 0; sent < 10_003; sent += 1) node.deliver("a", kilobyte);
	const next = async () =>
		((await batches.next()).value as [string, unknown[], number][]).map(([, { length }, dropped]) => [length, dropped]);
	expect([await next(), await next()]).toEqual([[[30, 3]], [[30, 0]]]);
});

it.each(["feed", "subscription"])(
	"a batch of a %s is larger than the limit only if it has a single value",
	async (kind) => {
		const expected = [[25_000], [900_000], [12_000, 12_000], [12_000]];
		const node = new Subscribers();
		const [feed, subscription] = [new Feed(node, new Positions(clock)), new Subscription("a")];
		feed.follow("a", 1);
		node.add("a", subscription);
		subscription.markStarted();
		const [items, batches] = [feed.read(new AbortController().signal), subscription.read(true)];
		await Promise.all([items.next(), items.next(), batches.next()]);
		for (const length of expected.flat()) node.deliver("a", value(1, length));
		const next = async (): Promise<readonly Uint8Array[]> =>
			kind === "feed"
				? ((await items.next()).value as FeedValues[]).flatMap(([, all]) => all.map(([bytes]) => bytes!))
				: (await batches.next()).value![0];
		for (const lengths of expected) expect((await next()).map(({ length }) => length)).toEqual(lengths);
	},
);

it.each([
	["feed", 1, 1],
	["feed", 1, 1_000],
	["feed", 2_000, 1],
	["subscription", 1, 3],
	["subscription", 1, 1_000],
])(
	"a batch of a %s with %i topics and values of %i bytes fits into the smallest frame",
	async (kind, topics, length) => {
		const node = new Subscribers();
		const [feed, subscription] = [new Feed(node, new Positions(clock)), new Subscription("a")];
		const names = Array.from({ length: topics }, (_, at) => `${at}`.padStart(200, "a"));
		for (const [id, name] of names.entries()) feed.follow(name, id);
		node.add(names[0]!, subscription);
		subscription.markStarted();
		const batches = kind === "feed" ? feed.read(new AbortController().signal) : subscription.read(true);
		await batches.next();
		for (let at = 0; at < 10_000; at += 1) node.deliver(names[at % topics]!, value(1, length));
		const writer = new ByteWriter(1_024);
		encodeValue(writer, (await batches.next()).value, "a batch");
		// A stream puts up to half a large frame of earlier values into the same frame.
		expect(writer.position).toBeLessThan(65_536 - LARGE_FRAME_BYTES);
	},
);

it("a program counts each numbered value that its feed has dropped once, also the last of a publisher", async () => {
	const [node, receiver, subscription] = [new Subscribers(), new FeedReceiver(clock), new Subscription("a")];
	const feed = new Feed(node, new Positions(clock));
	const batches = feed.read(new AbortController().signal);
	await batches.next();
	feed.follow("a", 1);
	await batches.next();
	receiver.start(subscription);
	await clock.advance(1);
	node.deliver("a", value(1), 0, ["quiet", 1, 0]);
	for (let sent = 1; sent <= 10_002; sent += 1) node.deliver("a", value(2), 0, ["busy", sent, 0]);
	receiver.receive((await batches.next()).value![0] as FeedValues);
	expect(subscription.take().dropped).toBe(3);
});

it("a topic that the node denies fails only its own subscription", async () => {
	const feed = new Feed(new Subscribers(), new Positions(clock));
	const node = {
		openFeed: () => abortable(feed.read(new AbortController().signal)),
		async follow(topic: string, id: number) {
			if (topic === "secret") throw new SkeinError("SKEIN_ACCESS_DENIED", "no access to topic/secret");
			feed.follow(topic, id);
		},
	};
	const upstream = openFeedUpstream(node as unknown as TopicNode, new FeedReceiver(clock));
	const [denied, allowed] = [new Subscription("secret"), new Subscription("prices")];
	upstream.add(denied);
	upstream.add(allowed);
	await expect(denied.read().next()).rejects.toThrow("no access to topic/secret");
	expect(await allowed.read().next()).toEqual({ done: false, value: [[], 0] });
});

it("a node without feeds serves subscriptions up to its limit of streams, and the next one fails", async () => {
	let streams = 0;
	async function* subscribe(): AsyncGenerator {
		if (++streams > 1) throw new SkeinError("SKEIN_NODE_OVERLOADED", "the limit for one link");
		yield [[], 0];
		yield [[value(7)], 2];
		throw new SkeinError("SKEIN_TASK_LOST", "the node has gone");
	}
	const upstream = openStreamsUpstream({ subscribe: () => abortable(subscribe()) } as unknown as TopicNode);
	const [first, second] = [new Subscription("a"), new Subscription("a")];
	upstream.add(first);
	upstream.add(second);
	await expect(second.read().next()).rejects.toThrow("the limit for one link");
	await upstream.closed;
	const batches = first.read();
	await batches.next();
	expect((await batches.next()).value).toEqual([[value(7)], 2]);
});
