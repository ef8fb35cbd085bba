// Tests through which NATS server a node is dialled.
import type { Link } from "@skein/kernel";
import type { NatsOptions } from "@skein/transport-nats";
import { expect, it } from "vitest";
import { dialNode } from "../src/engine/dial-node.js";

const MEMBER = "nats://leaf:4222/c";
const SECRETS: readonly NatsOptions[] = [{ credentials: "a.creds" }, { nkey: "a.nk" }, { tls: { cert: "a.pem" } }];

/** @param nodes by each address that responds, the address which the node there announces */
function setUp(seeds: readonly string[], nats: NatsOptions, nodes: Readonly<Record<string, string>> = {}) {
	const log: string[] = [];
	const dial = async (uri: string): Promise<Link> => {
		log.push(uri);
		if (nodes[uri] === undefined) throw new Error(`nobody is at ${uri}`);
		return { peer: { address: nodes[uri] }, close: async () => void log.push(`closed ${uri}`) } as Link;
	};
	const config = { listen: undefined, discovery: { static: seeds, joinTimeout: 0 }, nats };
	return { log, reach: (uri = MEMBER) => dialNode(uri, config, dial) };
}

it.each(["tcp://node:7420", "nats://ann:secret@hub:4222/c"])("%s is dialled as it is", async (uri) => {
	const { log, reach } = setUp(["nats://other:4222", "nats://hub:4222"], { nkey: "a.nk" }, { [uri]: "" });
	await reach(uri);
	expect(log).toEqual([uri]);
});

it("a node on another server is dialled through each configured one, until that node responds (D1)", async () => {
	const seeds = ["nats://one:1", "nats://one:1/b", "tcp://b:1", "nats://two:1", "nats://ann:secret@hub:1,hub:2"];
	const { log, reach } = setUp(seeds, {}, { "nats://two:1/c": "nats://two:1/c", "nats://hub:1,hub:2/c": MEMBER });
	expect((await reach()).peer.address).toBe(MEMBER);
	expect(log).toEqual(["nats://one:1/c", "nats://two:1/c", "closed nats://two:1/c", "nats://hub:1,hub:2/c"]);
});

it.each(SECRETS)("with %j, the other server is never dialled (D2)", async (nats) => {
	const onHub = setUp(["nats://hub:4222"], nats, { [MEMBER]: MEMBER });
	await expect(onHub.reach()).rejects.toThrow("nobody is at nats://hub:4222/c");
	const onTcp = setUp(["tcp://b:1"], nats, { [MEMBER]: MEMBER });
	await expect(onTcp.reach()).rejects.toThrow(/listens on nats:\/\/leaf:4222, .* add it to discovery\.static/);
	expect([...onHub.log, ...onTcp.log]).toEqual(["nats://hub:4222/c"]);
});

it("without them, it is dialled last, and without the password of the configured server (D2)", async () => {
	const { log, reach } = setUp(["nats://ann:secret@hub:4222"], { tls: { ca: "ca.pem" } }, { [MEMBER]: MEMBER });
	await reach();
	expect(log).toEqual(["nats://hub:4222/c", MEMBER]);
});
