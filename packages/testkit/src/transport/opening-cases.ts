/** Cases about listening, dialling and the handshake on a new link. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { type ErrorCode, type Hello, isSkeinError } from "@skein/kernel";
import { createSampleFrame, createSampleHello, createSampleSetup } from "./samples.js";
import { createCase, type Stage } from "./stage.js";
import type { TransportCase } from "./suite-options.js";

const LINK_COUNT = 50;

const rejectsWith = (code: ErrorCode, promise: Promise<unknown>): Promise<void> =>
	assert.rejects(promise, (error) => {
		assert.ok(isSkeinError(error, code), `rejected with ${error} instead of ${code}`);
		return true;
	});

export const addressCases: readonly TransportCase[] = [
	createCase("one listener takes many links and mixes none of them up", async (stage) => {
		const server = await stage.open("hub");
		const names = Array.from({ length: LINK_COUNT }, (_, index) => `spoke ${index}`);
		const dials = names.map((name) => stage.dial(server.listener.address, createSampleSetup(name)));
		const spokes = await Promise.all(dials);
		const atSpokes = spokes.map((link) => {
			const recorder = stage.recorder();
			link.attach(recorder);
			return recorder;
		});
		assert.deepEqual(server.links.map((link) => link.peer.node.name).sort(), [...names].sort());
		for (const link of server.links) {
			const frame = createSampleFrame(names.indexOf(link.peer.node.name), 100);
			link.send(frame, 0, frame.length);
		}
		await Promise.all(atSpokes.map((recorder) => recorder.until("its frame", () => recorder.frames.length > 0)));
		assert.deepEqual(
			atSpokes.map(({ frames }) => frames.map(({ call }) => call)),
			names.map((_, index) => [index]),
		);
	}),
	createCase("two nodes may dial each other at once", async (stage) => {
		const [a, b] = [await stage.open("a"), await stage.open("b")];
		const arrivals = [a.next(), b.next()];
		const dials = [
			stage.dial(b.listener.address, createSampleSetup("a")),
			stage.dial(a.listener.address, createSampleSetup("b")),
		];
		const links = await Promise.all([...dials, ...arrivals]);
		assert.deepEqual(
			links.map((link) => link.peer.node.name),
			["b", "a", "b", "a"],
		);
	}),
	createCase("a node may dial again when its link has ended, as often as it likes (W55)", async (stage) => {
		const server = await stage.open("far");
		for (const reason of [undefined, new Error("tired"), undefined]) {
			const arrival = server.next();
			const dial = stage.dial(server.listener.address, createSampleSetup("near"));
			const [near, far] = await Promise.all([dial, arrival]);
			const atFar = stage.recorder();
			far.attach(atFar);
			const frame = createSampleFrame(7);
			near.send(frame, 0, frame.length);
			await atFar.until("a frame on the new link", () => atFar.frames.length === 1);
			await stage.within("close", near.close(reason));
			await stage.within("the other side's end", far.closed);
		}
	}),
	createCase("an address that is listened on cannot be listened on again", async (stage) => {
		const server = await stage.open("first");
		const again = stage.transport.listen(server.listener.address, createSampleSetup("second"), () => {});
		await rejectsWith("SKEIN_TRANSPORT_IN_USE", stage.within("the second listen", again));
		const arrival = server.next();
		await stage.dial(server.listener.address, createSampleSetup("near"));
		assert.equal((await arrival).peer.node.name, "near", "the first listener is gone");
	}),
	createCase("a closed listener takes no more links, frees its address and leaves its links alone", async (stage) => {
		const { near, far, server } = await stage.pair();
		await stage.within("close", server.listener.close());
		await stage.within("a second close", server.listener.close());
		const late = stage.transport.dial(server.listener.address, createSampleSetup("late"));
		await rejectsWith("SKEIN_TRANSPORT_UNREACHABLE", stage.within("the late dial", late));
		await stage.open("next", {}, server.listener.address);
		const atFar = stage.recorder();
		far.attach(atFar);
		const frame = createSampleFrame(1);
		near.send(frame, 0, frame.length);
		await atFar.until("a frame on the old link", () => atFar.frames.length === 1);
	}),
	createCase("an address without a listener cannot be reached", async (stage) => {
		const dial = stage.transport.dial(stage.harness.nobody, createSampleSetup("near"));
		await rejectsWith("SKEIN_TRANSPORT_UNREACHABLE", stage.within("the dial", dial));
	}),
	createCase("an address that is none is refused, to dial and to listen", async (stage) => {
		for (const uri of ["", "nonsense", `${stage.transport.scheme}:/`, "no-such-scheme://a"]) {
			const dial = stage.transport.dial(uri, createSampleSetup("near"));
			await rejectsWith("SKEIN_TRANSPORT_ADDRESS", stage.within("the dial", dial));
			const listen = stage.transport.listen(uri, createSampleSetup("far"), () => {});
			await rejectsWith("SKEIN_TRANSPORT_ADDRESS", stage.within("the listen", listen));
		}
	}),
];

const FUNCTION_COUNT = 10_000;

/** A dial whose hello has one mistake must fail, and the listener must continue as before. */
async function expectRefusal(stage: Stage, hello: Partial<Hello>, message: RegExp): Promise<void> {
	const server = await stage.open("far");
	const dial = stage.transport.dial(server.listener.address, createSampleSetup("near", { hello }));
	await assert.rejects(stage.within("the dial", dial), (error) => {
		assert.ok(isSkeinError(error, "SKEIN_LINK_HANDSHAKE"), `rejected with ${error}`);
		assert.match(error.message, message);
		return true;
	});
	const arrival = server.next();
	await stage.dial(server.listener.address, createSampleSetup("right"));
	await arrival;
	assert.deepEqual(
		server.links.map((link) => link.peer.node.name),
		["right"],
	);
}

/** Names only what differs, because a diff of ten thousand functions would take minutes and gigabytes. */
function expectHello(actual: Hello, expected: Hello): void {
	const wrong = (Object.keys(expected) as (keyof Hello)[]).filter(
		(key) => !isDeepStrictEqual(actual[key], expected[key]),
	);
	assert.deepEqual(wrong, [], `the hello of "${expected.node.name}" arrived with other ${wrong.join(", ")}`);
	assert.deepEqual(Object.keys(actual).sort(), Object.keys(expected).sort());
}

/** Cases about what nodes learn of each other before they are linked, and who is refused. */
export const handshakeCases: readonly TransportCase[] = [
	createCase("each side learns the other's hello, with 10,000 functions (W25)", async (stage) => {
		const functions = Array.from({ length: FUNCTION_COUNT }, (_, index) => ({
			id: `my-app/Module.function${index}`,
			contract: index % 2 === 0 ? index.toString(16).padStart(16, "0") : "",
			serves: [],
			aliases: [],
		}));
		const [nearHello, farHello] = [{ functions, address: "tcp://10.0.0.1:7420" }, { functions: functions.slice(1) }];
		const { near, far } = await stage.pair({ hello: nearHello }, { hello: farHello });
		expectHello(near.peer, { ...createSampleHello("far"), ...farHello });
		expectHello(far.peer, { ...createSampleHello("near"), ...nearHello });
	}),
	createCase("nodes of another protocol version are turned away and told both versions (W27)", (stage) =>
		expectRefusal(stage, { protocol: 7 }, /version 7.*version 1/),
	),
	createCase("a node that needs a feature that the other lacks is turned away (W27)", (stage) =>
		expectRefusal(stage, { features: ["time-travel"] }, /time-travel/),
	),
	createCase("a node of the listener's own name is linked like any other (W30)", async (stage) => {
		const { far } = await stage.pair({ hello: { node: createSampleHello("far").node } });
		assert.equal(far.peer.node.name, "far");
	}),
	createCase("the hello is asked for once per link", async (stage) => {
		const server = await stage.open("far");
		const setup = createSampleSetup("near");
		let asked = 0;
		const counting = () => {
			asked += 1;
			return setup.hello();
		};
		await stage.dial(server.listener.address, { ...setup, hello: counting });
		assert.equal(asked, 1);
	}),
];
