// Tests a transport that others add: it only connects streams.
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { transportConformance } from "@skein/testkit";
import { createAddedTransport, defaultLinkLimits, type TransportKind } from "@skein/transport";
import { afterAll, describe, expect, it } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "skein-added-"));
afterAll(() => rmSync(folder, { recursive: true }));

const pipes: TransportKind = {
	scheme: "pipe",
	isLocal: true,
	connect: (uri) =>
		new Promise((resolve, reject) => {
			const socket = connect(join(folder, uri.slice("pipe://".length)));
			socket.once("connect", () => resolve(socket)).once("error", reject);
		}),
	listen: (uri, onStream) =>
		new Promise((resolve, reject) => {
			const server = createServer(onStream).once("error", reject);
			const close = async () => void server.close();
			server.listen(join(folder, uri.slice("pipe://".length)), () => resolve({ address: uri, close }));
		}),
};

let names = 0;
// tests/e2e/extensions/extension-suites.test.ts does the same with encrypted links.
const make = (onWrite: () => void) => ({
	transport: createAddedTransport(pipes, { observer: { onWrite } }),
	address: () => `pipe://${names++}`,
	nobody: "pipe://nobody",
});
transportConformance({ describe, it }, "added", { make, capabilities: { countsWrites: true } });

it("a node does not listen for other machines without a secret", async () => {
	const open = createAddedTransport({ ...pipes, isLocal: false });
	await expect(
		open.listen("pipe://open", { hello: () => expect.unreachable(), limits: defaultLinkLimits }, () => undefined),
	).rejects.toMatchObject({
		code: "SKEIN_TRANSPORT_INSECURE",
	});
});
