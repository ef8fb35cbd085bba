import { ValueNotReady } from "@skein/codec";
import { genericCodec } from "@skein/codec/typed";
import { expect, it, onTestFinished, vi } from "vitest";
import { sharedInResults } from "../src/stream/stream-sender.js";
import { ReplyWriter } from "../src/thread/reply-writer.js";

it("a result with many kept results is not encoded again for each of them", async () => {
	const { fetch = () => undefined } = sharedInResults;
	onTestFinished(() => void Object.assign(sharedInResults, { fetch }));
	sharedInResults.fetch = async () => "contents";
	let pending = 20;
	const encodeResult = vi.fn((_: unknown, value: unknown) => {
		if (value === "contents" || pending-- === 0) return false;
		throw new Error("unsendable", { cause: new ValueNotReady("a kept result", Promise.resolve()) });
	});
	new ReplyWriter({ send: vi.fn(), flush: vi.fn() }).ok(1, "references", { ...genericCodec, encodeResult }, 1);
	await new Promise(setImmediate);
	expect(encodeResult.mock.calls.map(([, value]) => value)).toEqual(["references", "contents"]);
});
