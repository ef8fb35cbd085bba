// Tests that a link reads the last message of its peer, although a write to the closed connection fails first.
import { FrameKind, HEADER_BYTES, type Link, type LinkHandlers, writeHeader } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { createTrust } from "@skein/transport";
import { createTcpTransport } from "@skein/transport-tcp";
import { expect, it, onTestFinished } from "vitest";
import { createSetup } from "./support/nodes.js";

const TRUSTS = {
	plain: {},
	encrypted: {
		trust: createTrust({ secret: { secret: "the secret of the last message of a link", cluster: "skein" } }),
	},
};
const SILENT: LinkHandlers = { onFrames() {}, onControl() {}, onAllSent() {} };

function sendCalls(link: Link, count: number): void {
	const frame = new Uint8Array(HEADER_BYTES);
	writeHeader(new DataView(frame.buffer), 0, { kind: FrameKind.call }, 0);
	for (let sent = 0; sent < count; sent += 1) link.send(frame, 0, frame.length);
}

it.for([
	["plain", "dialled"],
	["plain", "accepted"],
	["encrypted", "dialled"],
	["encrypted", "accepted"],
] as const)("a busy caller on a %s link that it has %s learns which calls were read (W53)", async ([trust, side]) => {
	// The clock stands still, so the link has never been quiet, and does not read before it writes.
	const transport = createTcpTransport({ ...TRUSTS[trust], clock: createVirtualClock() });
	const links: Link[] = [];
	const listener = await transport.listen("tcp://127.0.0.1:0", createSetup("far"), (link) => void links.push(link));
	onTestFinished(() => listener.close());
	const dialled = await transport.dial(listener.address, createSetup("near"));
	await expect.poll(() => links).toHaveLength(1);
	const [caller, callee] = side === "dialled" ? [dialled, links[0]!] : [links[0]!, dialled];

	caller.attach(SILENT);
	callee.attach({
		...SILENT,
		callsRead: () => 1,
		onFrames() {
			// The error closes the callee's socket at once. The burst follows before the event loop reads again.
			queueMicrotask(() => sendCalls(caller, 5_000));
			throw new Error("the node stops");
		},
	});
	sendCalls(caller, 1);

	const { error, callsRead } = await caller.closed;
	expect([error?.message, callsRead]).toEqual([expect.stringContaining("the node stops"), 1]);
});
