// Tests requests that have a body and offer HTTP/2, as Java's client sends them, in a server that listens for upgrades.
import { once } from "node:events";
import { createServer, type RequestListener, request } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer, text } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import { ignoreUpgrade } from "../src/http/upgrades.js";

async function offer(listener: RequestListener, more = {}) {
	const server = createServer(listener).on("upgrade", ignoreUpgrade);
	onTestFinished(() => void server.close());
	await once(server.listen(0, "127.0.0.1"), "listening");
	const { port } = server.address() as AddressInfo;
	const headers = { connection: "upgrade", upgrade: "h2c", ...more };
	return request({ host: "127.0.0.1", port, method: "POST", headers });
}

const LARGE = "0123456789".repeat(500_000);
const echo: RequestListener = (incoming, response) => void incoming.pipe(response);

it.for([
	["a small body", "hi", {}],
	["a large body", LARGE, {}],
	["a large body in chunks", LARGE, { "transfer-encoding": "chunked" }],
	["an empty body in chunks", "", { "transfer-encoding": "chunked" }],
] as const)("%s arrives whole", async ([, body, headers]) => {
	const [response] = await once((await offer(echo, headers)).end(body), "response");
	expect((await text(response)) === body).toBe(true);
});

it("a client that waits for 100 Continue gets it", async () => {
	const sent = await offer(echo, { expect: "100-continue" });
	await once(sent, "continue");
	expect(await text((await once(sent.end("hi"), "response"))[0])).toBe("hi");
});

it("a response that waits for the socket continues", async () => {
	const sent = await offer(async (_, response) => {
		for (let part = 0; part < 3; part += 1) if (!response.write(LARGE)) await once(response, "drain");
		response.end();
	});
	expect(await buffer((await once(sent.end("hi"), "response"))[0])).toHaveLength(3 * LARGE.length);
});

it.for(["hi", LARGE])("a response closes when its client has gone (%#)", async (body) => {
	const closed = Promise.withResolvers<boolean>();
	const sent = await offer(async (incoming, response) => {
		await text(incoming);
		response.once("close", () => closed.resolve(response.writableEnded)).flushHeaders();
	});
	(await once(sent.end(body), "response"))[0].destroy();
	expect(await closed.promise).toBe(false);
});
