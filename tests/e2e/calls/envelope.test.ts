import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ByteWriter, decodeError, decodeValue, encodeArguments } from "@skein/codec";
import {
	AbortMode,
	bareFrame,
	type ControlMessage,
	creditFrame,
	encodeSection,
	FrameKind,
	frameKind,
	frameLength,
	HEADER_BYTES,
	KEPT_STREAM,
	type Link,
	payloadStart,
	ReservedSection,
	SectionTag,
	TO_CALLEE,
	writeHeader,
} from "@skein/kernel";
import { defaultLinkLimits, PROTOCOL_VERSION } from "@skein/transport";
import { createUnixTransport } from "@skein/transport-unix";
import { createRuntime, type Runtime } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { add, sleep } from "../fixtures/functions.js";

/** Sections that a later version may put between the header and the payload of a call. */
const extras: readonly (readonly [string, number, Uint8Array])[] = [
	["trace context", SectionTag.traceContext, Buffer.from("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")],
	["idempotency key", ReservedSection.idempotencyKey, Buffer.from("order 7")],
	["section of a tag that nobody has given away", 250, Buffer.alloc(1_000)],
];

let node: Runtime;
let link: Link;
const received: ControlMessage[] = [];
let respond: (frame: { kind: number; value: unknown }) => void;
const folder = mkdtempSync(join(tmpdir(), "skein-envelope-"));

beforeAll(async () => {
	void add;
	void sleep;
	const transport = `unix://${join(folder, "node.sock")}`;
	node = await createRuntime({ transport, node: { name: "node" }, pool: { threads: 1 } });
	const description = { name: "later", labels: {}, taints: [], capacity: {}, threads: 0 };
	const state = { free: {}, running: 0, draining: false };
	const hello = { protocol: PROTOCOL_VERSION, features: [], node: description, state, instance: "1", functions: [] };
	const { maxFrame } = defaultLinkLimits;
	link = await createUnixTransport().dial(node.address, {
		limits: defaultLinkLimits,
		hello: () => ({ ...hello, maxFrame, address: "" }),
	});
	link.attach({
		onFrames: (bytes, start) => respond(read(bytes, start)),
		onControl: (message) => received.push(message),
		onAllSent() {},
	});
});
afterAll(async () => {
	await link.close();
	await node.shutdown();
	rmSync(folder, { recursive: true });
});

function read(bytes: Uint8Array, at: number): { kind: number; value: unknown } {
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	const kind = frameKind(view, at);
	const [start, end] = [payloadStart(view, at), at + frameLength(view, at)];
	// The length of a value stands before it.
	if (kind === FrameKind.items) return { kind, value: decodeValue(bytes, start + 4, end) };
	return { kind, value: (kind === FrameKind.ok ? decodeValue : decodeError)(bytes, start, end) };
}

/** Calls `add(20, 22)`, or another function, with these sections. */
function call(
	sections: readonly Uint8Array[],
	attempt = 0,
	name = "add",
	args: readonly unknown[] = [20, 22],
): Promise<{ kind: number; value: unknown }> {
	const writer = new ByteWriter(256);
	const extra = Buffer.concat(sections);
	writer.ensure(HEADER_BYTES + extra.length);
	writer.bytes.set(extra, HEADER_BYTES);
	writer.position = HEADER_BYTES + extra.length;
	encodeArguments(writer, args);
	const target = link.peer.functions.findIndex(({ id }) => id.endsWith(`/${name}`));
	const fields = { kind: FrameKind.call, call: 1, target, attempt, sections: extra.length, origin: 1, sequence: 1 };
	writeHeader(writer.view, 0, fields, writer.position - HEADER_BYTES);
	return new Promise((resolve) => {
		respond = resolve;
		link.send(writer.bytes, 0, writer.position);
	});
}

const section = (tag: number, content: Uint8Array, flags = 0): Uint8Array => {
	const bytes = encodeSection(tag as SectionTag, content);
	bytes[1] = flags;
	return bytes;
};

describe("the envelope of a call", () => {
	it("may have nothing but its header (W9)", async () => {
		expect(await call([])).toEqual({ kind: FrameKind.ok, value: 42 });
	});

	it.each(extras)("may have a %s, which changes nothing yet (W9)", async (_, tag, content) => {
		expect(await call([section(tag, content)])).toEqual({ kind: FrameKind.ok, value: 42 });
	});

	it("is followed by an abort of a later kind, perhaps, which is skipped (W72)", async () => {
		const answered = call([], 0, "sleep", [20]);
		const { bytes, start, end } = bareFrame(FrameKind.abort, 1, 9 as AbortMode);
		link.send(bytes, start, end);
		expect(await answered).toEqual({ kind: FrameKind.ok, value: "node" });
	});

	it("is followed by a request to keep the result: it is offered, and sent if the caller does not take it (W129, W130)", async () => {
		const offered = call([], 0, "textOf", [100_000]);
		const keep = bareFrame(FrameKind.abort, 1, AbortMode.keep);
		link.send(keep.bytes, keep.start, keep.end);
		const offer = { id: expect.any(String), node: "node", of: expect.stringMatching(/textOf \(task 1-1\)/) };
		expect(await offered).toEqual({ kind: FrameKind.items, value: offer });
		const answered = new Promise((resolve) => {
			respond = resolve;
		});
		const decline = creditFrame(TO_CALLEE.credit, 1, KEPT_STREAM, { items: 1, bytes: 0 });
		link.send(decline.bytes, decline.start, decline.end);
		expect(await answered).toEqual({ kind: FrameKind.ok, value: "x".repeat(100_000) });
	});

	it("may come from a peer of 0.1.0 that asked for lines: it gets no reply to that, and continues (W44)", async () => {
		const asksForLines = Buffer.from("6a00", "hex");
		const frame = Buffer.concat([Buffer.alloc(HEADER_BYTES), asksForLines]);
		writeHeader(new DataView(frame.buffer, frame.byteOffset), 0, { kind: FrameKind.control }, asksForLines.length);
		const told = received.length;
		link.send(frame, 0, frame.length);
		expect(await call([])).toEqual({ kind: FrameKind.ok, value: 42 });
		for (const { kind } of received.slice(told)) expect(kind).toBe("state");
	});

	it("may have all of them, an attempt, and flags of a later version", async () => {
		const sections = extras.map(([, tag, content]) => section(tag, content, 0xfe));
		expect(await call(sections, 3)).toEqual({ kind: FrameKind.ok, value: 42 });
	});

	it.each(extras.slice(1))("with a mandatory %s is refused, and does not run (W10)", async (_, tag, content) => {
		const { kind, value } = await call([section(tag, content, 1)]);
		expect(kind).toBe(FrameKind.refused);
		expect(value).toMatchObject({
			code: "SKEIN_LINK_FRAME",
			message: `section ${tag} is mandatory, but this node does not support it`,
		});
	});
});
