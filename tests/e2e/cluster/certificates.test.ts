import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { connect } from "node:tls";
import { createRuntime } from "skein";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, type NodeProcess, startNode } from "../../support/start-node.js";
import { add } from "../fixtures/functions.js";

let cwd = "";
let node: NodeProcess;
const certs = (...args: string[]) => runCommand(process.execPath, [CLI, "certs", ...args], { cwd });
const tlsOf = (name: string) => ({
	ca: join(cwd, "certs/ca.pem"),
	cert: join(cwd, `certs/${name}.pem`),
	key: join(cwd, `certs/${name}.key`),
});

beforeAll(async () => {
	cwd = mkdtempSync(join(tmpdir(), "skein-certs-"));
	expect(await certs("init")).toMatchObject({ code: 0, stderr: "" });
	for (const args of [["node-a"], ["spiffe://acme/web", "--client"]]) {
		expect(await certs("issue", ...args)).toMatchObject({ code: 0, stderr: "" });
	}
	const { ca, cert, key } = tlsOf("node-a");
	Object.assign(process.env, { SKEIN_TLS_CA: ca, SKEIN_TLS_CERT: cert, SKEIN_TLS_KEY: key });
	// The node listens for other machines, which is not allowed without certificates or a secret.
	node = await startNode("node-a", "tcp://0.0.0.0:0").finally(() => {
		for (const name of ["CA", "CERT", "KEY"]) delete process.env[`SKEIN_TLS_${name}`];
	});
});
afterAll(async () => {
	await node?.kill();
	rmSync(cwd, { recursive: true, force: true });
});

const programOf = (tls: ReturnType<typeof tlsOf>) =>
	createRuntime({
		pool: { threads: 0 },
		discovery: { static: [node.address.replace(/\/\/.*:/, "//localhost:")], joinTimeout: "100ms" },
		tls,
		// If both are set, only the certificates count.
		secret: "marker of a secret that the node lacks",
	});

it("a program with a certificate of `skein certs` calls a node that has one, too", async () => {
	await using program = await programOf(tlsOf("acme-web"));
	expect(await program.spawnFn(add, 40, 2)).toBe(42);
});

it("the control address that other machines can reach is encrypted", async () => {
	const { ca, cert, key } = tlsOf("node-a");
	const control = "0.0.0.0:0";
	await expect(createRuntime({ control, pool: { threads: 0 } })).rejects.toMatchObject({
		code: "SKEIN_TRANSPORT_INSECURE",
	});
	await using program = await createRuntime({ control, pool: { threads: 0 }, tls: { ca, cert, key } });
	const { protocol, port, search } = new URL(program.dashboard);
	expect(protocol).toBe("https:");
	const options = { ca: readFileSync(ca), checkServerIdentity: () => undefined, agent: false };
	const ask = async (path: string, headers = {}): Promise<IncomingMessage> => {
		const [answer] = await once(get(`https://127.0.0.1:${port}${path}`, { ...options, headers }), "response");
		return answer.resume();
	};
	const origin = `https://127.0.0.1:${port}`;
	expect(await ask("/health", { origin })).toMatchObject({ statusCode: 200 });
	expect(await ask("/health", { origin: origin.replace("https", "http") })).toMatchObject({ statusCode: 403 });
	expect(await ask(`/${search}`)).toMatchObject({ statusCode: 303 });

	const serialNumber = await renewNode();
	await vi.waitFor(async () => expect(await shownAt(port)).toBe(serialNumber), 60_000);
	expect(await ask("/health")).toMatchObject({ statusCode: 200 });
});

it("one of another authority does not, and says what is wrong", async () => {
	await certs("init", "--out", "others");
	await certs("issue", "node-a", "--out", "others");
	await using program = await programOf({
		...tlsOf("node-a"),
		cert: join(cwd, "others/node-a.pem"),
		key: join(cwd, "others/node-a.key"),
	});
	await expect(program.spawnFn(add, 40, 2)).rejects.toThrow(/certificate of this node is not signed by/);
});

it("`skein certs` replaces nothing unasked, and lets nobody else read a key", async () => {
	expect(await certs("init")).toMatchObject({
		code: 2,
		stderr: expect.stringMatching(/certs\/ca\.pem already exists/),
	});
	expect((await certs("issue", "b", "--out", "nowhere")).stderr).toMatch(
		/there is no nowhere\/ca\.pem: create it with/,
	);
	expect(statSync(tlsOf("ca").key).mode & 0o777).toBe(0o600);
});

/** With `SKEIN_TEST_RENEWALS=12`, the certificate is renewed 12 times, every 5 s. Otherwise 4 times, each as soon as the last one is seen. */
const RENEWALS = Number(process.env.SKEIN_TEST_RENEWALS ?? 0);
const EVERY = 5_000;

it("no call fails while the node's certificate is renewed again and again", async (context) => {
	await using steady = await programOf(tlsOf("acme-web"));
	let [calls, isOver] = [0, false];
	const load = (async () => {
		for (; !isOver; calls += 100) {
			const sums = Array.from({ length: 100 }, (_, i) => steady.spawnFn(add, i, 1));
			expect(await Promise.all(sums)).toEqual(sums.map((_, i) => i + 1));
		}
	})();
	const renewals = RENEWALS || 4;
	for (let renewal = 1; renewal <= renewals; renewal += 1) {
		const period = wait(RENEWALS === 0 ? 0 : EVERY);
		const serialNumber = await renewNode();
		await vi.waitFor(async () => expect(await shownAt(new URL(node.address).port)).toBe(serialNumber), 60_000);
		await using program = await programOf(tlsOf("acme-web"));
		expect(await program.spawnFn(add, renewal, 1)).toBe(renewal + 1);
		await period;
	}
	isOver = true;
	await load;
	expect(calls).toBeGreaterThan(0);
	if (RENEWALS > 0) await context.annotate(`${renewals} renewals and ${calls} calls, none of which failed`);
});

/** Replaces the certificate of the node, and returns the serial number of the new one. */
async function renewNode(): Promise<string> {
	expect(await certs("issue", "node-a", "--force")).toMatchObject({ code: 0, stderr: "" });
	return new X509Certificate(readFileSync(tlsOf("node-a").cert)).serialNumber;
}

/** Returns the serial number of the certificate that a listener on this machine shows. */
async function shownAt(port: string): Promise<string | undefined> {
	const socket = connect({ host: "127.0.0.1", port: Number(port), rejectUnauthorized: false });
	await once(socket, "secureConnect");
	const { serialNumber } = socket.getPeerX509Certificate() ?? {};
	socket.on("error", () => undefined).destroy();
	return serialNumber;
}
