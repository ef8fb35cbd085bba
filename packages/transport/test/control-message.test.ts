import {
	type CallClaim,
	type ControlMessage,
	encodeClaim,
	FrameKind,
	frameIn,
	HEADER_BYTES,
	MAX_EXPLANATION,
	MAX_NAME,
	readClaim,
	writeHeader,
} from "@skein/kernel";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decodeControl, encodeControl } from "../src/message/control-message.js";

const node = { name: "a", labels: { zone: "b" }, taints: [], capacity: { gpu: 2 }, threads: 3 };

describe("control messages between nodes", () => {
	it.each<ControlMessage>([
		{ kind: "state", state: { free: { gpu: 1 }, running: 2, draining: false, gpuFree: [0, 1] } },
		{
			kind: "state",
			state: {
				free: {},
				running: 3,
				draining: false,
				calls: [
					{ count: 2, function: "app/f" },
					{
						count: 1,
						function: "app/g",
						labels: { app: "x" },
						tenant: "a",
						priority: -7,
						preemptible: true,
						amounts: { gpu: 0.5 },
						gpus: [4],
						avoids: [{ topologyKey: "zone" }, { topologyKey: "rack", selector: { function: "f", labels: "a in (b)" } }],
					},
				],
			},
		},
		{ kind: "description", node: { ...node, gpus: [{ index: 0, model: "L4" }, { index: 9 }] } },
		{
			kind: "manage",
			change: {
				addTaints: [{ key: "a", value: "b", effect: "NoSchedule" }],
				removeTaints: [{ key: "a" }, { key: "b", effect: "NoExecute" }],
				setLabels: { zone: "c" },
				removeLabels: ["disk"],
			},
		},
		{ kind: "explain", request: 4, task: "abc-1", relayed: false },
		{ kind: "explained", request: 4, text: "{}" },
		{ kind: "reserve", id: 9, amounts: { gpu: 2 }, gpus: [0, 7] },
		{ kind: "reserved", id: 9, reason: "" },
		{ kind: "release", id: 9 },
		{ kind: "members", members: [{ instance: "1f", name: "a", address: "tcp://10.0.0.1:7420" }] },
	])("comes out as it went in: $kind (W43)", (message) => {
		expect(decodeControl(encodeControl(message))).toEqual(message);
	});

	it.each([
		["asks for lines", "6a00"],
		["offers lines", "72110a0f0801120b756e69783a2f2f2f617e31"],
		["takes calls of a line back", "7a08080110ffffffff07"],
		["says what was taken back", "820106080110071801"],
		["aborts a call of a line", "8a010a08011081804018032002"],
	])("is skipped when a peer of 0.1.0 %s (W44)", (_, bytes) => {
		expect(decodeControl(Buffer.from(bytes, "hex"))).toBeUndefined();
	});

	it("omits the fields of a group that have their default", () => {
		const calls = [{ count: 1, labels: {}, priority: 0, preemptible: false, amounts: {}, avoids: [] }];
		const decoded = decodeControl(
			encodeControl({ kind: "state", state: { free: {}, running: 1, draining: false, calls } }),
		);
		expect(decoded).toMatchObject({ state: { calls: [{ count: 1 }] } });
	});

	it("does not trust an explanation that exceeds the length limit (W50)", () => {
		const decoded = (length: number): unknown =>
			decodeControl(encodeControl({ kind: "explained", request: 1, text: "x".repeat(length) }));
		expect(decoded(MAX_EXPLANATION)).toMatchObject({ text: "x".repeat(MAX_EXPLANATION) });
		expect(decoded(MAX_EXPLANATION + 1)).toEqual({ kind: "explained", request: 1, text: "" });
	});

	it("holds any claim of a call, whoever wrote it (W47)", () => {
		const text = fc.oneof(
			{ weight: 30, arbitrary: fc.string({ minLength: 1, maxLength: 8 }) },
			{
				weight: 1,
				arbitrary: fc.constantFrom("", "constructor", "__proto__", "ß".repeat(MAX_NAME), "x".repeat(MAX_NAME + 1)),
			},
		);
		const few = { maxKeys: 8 };
		const claims = fc.record(
			{
				labels: fc.dictionary(text, text, few),
				tenant: text,
				priority: fc.integer(),
				preemptible: fc.constant(true),
				amounts: fc.dictionary(text, fc.double({ min: 0, noNaN: true, noDefaultInfinity: true }), few),
				avoids: fc.array(
					fc.record({ topologyKey: text, selector: fc.record({ function: text, labels: text }, { requiredKeys: [] }) }),
					{
						maxLength: 8,
					},
				),
			},
			{ requiredKeys: [] },
		);
		let read = 0;
		fc.assert(
			fc.property(claims, (written) => {
				const claim = readWritten(written);
				if (claim === undefined) return;
				read += 1;
				const message: ControlMessage = {
					kind: "state",
					state: { free: {}, running: 1, draining: false, calls: [{ count: 1, ...claim }] },
				};
				expect(decodeControl(encodeControl(message))).toMatchObject({ state: { calls: [{ count: 1 }] } });
			}),
			{ numRuns: 500 },
		);
		expect(read).toBeGreaterThan(100);
	});
});

/** The claim that a node reads from a frame. Undefined if it refuses the claim. */
function readWritten(claim: CallClaim): CallClaim | undefined {
	const sections = encodeClaim(claim) ?? new Uint8Array();
	const frame = frameIn(new Uint8Array(HEADER_BYTES + sections.length));
	frame.bytes.set(sections, HEADER_BYTES);
	writeHeader(frame.view, 0, { kind: FrameKind.call, sections: sections.length }, sections.length);
	try {
		return readClaim(frame);
	} catch (error) {
		expect(error).toMatchObject({ code: "SKEIN_LINK_FRAME" });
		return undefined;
	}
}
