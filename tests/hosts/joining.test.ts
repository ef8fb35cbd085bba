// Tests how a program finds the nodes of four other machines on a NATS server and on the local network. The machines are network namespaces of this one,
// without a way out. The tests next to this one join by an address and by a name in DNS.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findNatsServer } from "@skein/testkit";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { makeAuthority } from "../support/make-authority.js";
import { canMakeHosts, makeHosts } from "./make-hosts.mjs";
import { startNats, startNode, startProgram, stopAll } from "./processes.mjs";

const folder = mkdtempSync(join(tmpdir(), "skein-joining-"));
const secret = { SKEIN_SECRET: "a secret of five machines" };
const { ca, cert, key } = await (await makeAuthority(folder)).issue("spiffe://skein/node");
const certificate = { SKEIN_TLS_CA: ca, SKEIN_TLS_CERT: cert, SKEIN_TLS_KEY: key };
afterAll(() => rmSync(folder, { recursive: true }));

const WAYS: readonly (readonly [way: string, trust: string, settings: Record<string, string>])[] = [
	["a NATS server", "a secret", { ...secret, SKEIN_TRANSPORT: "nats://10.77.0.1:4222" }],
	[
		"the local network",
		"certificates",
		{ ...certificate, SKEIN_TRANSPORT: "tcp://0.0.0.0:7420", SKEIN_DISCOVERY_LAN: "true" },
	],
];

it.for(WAYS)(
	"five machines find each other by %s, and let each other in with %s",
	async ([way, , settings], context) => {
		if (!canMakeHosts()) context.skip("needs network namespaces, so root and iproute2");
		if (way === "a NATS server" && findNatsServer() === undefined) context.skip("missing nats-server: not on PATH");
		const { hosts, remove } = makeHosts(5);
		onTestFinished(remove);
		onTestFinished(stopAll);
		if (way === "a NATS server") await startNats(hosts[0]!, "-a", hosts[0]!.address, "-p", "4222");
		if (way === "the local network") {
			const stranger = { ...settings, SKEIN_CLUSTER_NAME: "another", SKEIN_TRANSPORT: "tcp://0.0.0.0:7421" };
			await startNode("stranger", stranger, hosts[0]);
		}
		const [last, ...others] = hosts.toReversed();
		await Promise.all(others.map((host, at) => startNode(`node-${at}`, settings, host)));
		const { SKEIN_TRANSPORT: transport, ...rest } = settings;
		const known = way === "a NATS server" ? { ...rest, SKEIN_DISCOVERY_STATIC: transport } : rest;
		const program = startProgram(["meeting.ts", "4"], { ...known, SKEIN_POOL_THREADS: "0" }, last);
		const [names] = await once(program, "message");
		expect(names).toEqual(["node-0", "node-1", "node-2", "node-3"]);
		await once(program, "exit");
	},
);
