import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { type Link, realClock } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { createTrust } from "@skein/transport";
import {
	type CertificateWithKey,
	createAuthority,
	type Issuing,
	issueCertificate,
} from "@skein/transport/certificates";
import { createTcpTransport } from "@skein/transport-tcp";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { createSetup, failure } from "./support/nodes.js";

const DAY = 86_400_000;
const inDays = (days: number): Date => new Date(Date.now() + days * DAY);

let folder: string;
let authority: CertificateWithKey;
let stranger: CertificateWithKey;
beforeAll(async () => {
	folder = mkdtempSync(join(tmpdir(), "skein-certificates-"));
	authority = await createAuthority("test", inDays(10));
	stranger = await createAuthority("test", inDays(10));
	writeFileSync(join(folder, "ca.pem"), authority.cert);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const filesOf = (name: string) => ({
	ca: join(folder, "ca.pem"),
	cert: join(folder, `${name}.pem`),
	key: join(folder, `${name}.key`),
});
function write(name: string, { cert, key }: CertificateWithKey) {
	writeFileSync(filesOf(name).cert, cert);
	writeFileSync(filesOf(name).key, key);
	return filesOf(name);
}

let issued = 0;
/** Issues a certificate and returns the paths of its files. */
async function issue({ by = authority, ...issuing }: Partial<Issuing> & { by?: CertificateWithKey }) {
	issued += 1;
	return write(`n${issued}`, await issueCertificate(by, { names: ["near"], until: inDays(5), ...issuing }));
}

const refused: string[] = [];
const warnings: string[] = [];
const links: Link[] = [];
const observer = { onRefused: (error: Error) => void refused.push(error.message) };
const transportOf = (tls: ReturnType<typeof filesOf> & { revoked?: readonly string[] }, clock = realClock) =>
	createTcpTransport({ trust: createTrust({ tls, observer, clock }) });
const near = createSetup("near");

const closing: (() => Promise<void>)[] = [];
async function listen(transport: ReturnType<typeof transportOf>, uri = "tcp://127.0.0.1:0"): Promise<string> {
	const listener = await transport.listen(uri, createSetup("far"), (link) => links.push(link));
	closing.push(() => listener.close());
	return listener.address;
}

beforeEach(() => {
	refused.length = warnings.length = links.length = 0;
	vi.spyOn(process, "emitWarning").mockImplementation((warning) => void warnings.push(String(warning)));
});
afterEach(async () => {
	vi.restoreAllMocks();
	await Promise.all([...links.map((link) => link.close()), ...closing.splice(0).map((close) => close())]);
});

describe("nodes with certificates of one authority", () => {
	// The listener has the same name as the authority.
	it("link, and each knows the other by the URI or the DNS name in its certificate", async () => {
		const address = await listen(transportOf(await issue({ names: ["test", "localhost"] })), "tcp://0.0.0.0:0");
		const dialler = transportOf(await issue({ names: ["web.example", "spiffe://acme/web"] }));
		const link = await dialler.dial(address.replace(/\/\/.*:/, "//localhost:"), near);
		expect([link.identity, links.map(({ identity }) => identity), warnings]).toEqual([
			"test",
			["spiffe://acme/web"],
			[],
		]);
		await link.close();
	});
});

describe("a listener with a certificate reports to a peer, and to its operators, why it is refused", () => {
	const self = async () => {
		const { cert, key } = await createAuthority("self", inDays(5));
		return write("self", { cert, key });
	};
	it.each([
		["signed by itself", self, /is self-signed/],
		["not signed by", () => issue({ by: stranger }), /is not signed by/],
		["that has expired", () => issue({ from: inDays(-3), until: inDays(-1) }), /has expired: issue a new one/],
		["that is not valid yet", () => issue({ from: inDays(1) }), /is not valid yet/],
		["that names nobody", () => issue({ names: [] }), /has no name/],
	])("with a certificate %s", async (_, make, why) => {
		const address = await listen(transportOf(await issue({ names: ["far"] })));
		const error = await failure(transportOf(await make()).dial(address, near));
		expect(error.message).toMatch(/the peer refused the link: the certificate of this node /);
		expect(error.message).toMatch(why);
		expect([refused.length, warnings.length, links.length]).toEqual([1, 1, 0]);
		expect(warnings[0]).toMatch(/^a peer at 127\.0\.0\.1 was refused: its certificate /);
		expect(warnings[0]).toMatch(why);
	});
});

describe("a dialling node refuses a listener, and both sides say why", () => {
	it.each<[string, { by?: string } & Partial<Issuing>, RegExp, string?]>([
		["not signed by", { by: "stranger" }, /is not signed by/],
		["that has expired", { names: ["far"], from: inDays(-3), until: inDays(-1) }, /has expired/],
		["of a client", { names: ["far"], use: "client" }, /has the wrong key usage/],
		["of another host", { names: ["far"] }, /was issued for far, not for localhost/],
		["of another address", { names: ["far", "127.0.0.2"] }, /was issued for far, not for 127\.0\.0\.1/, "127.0.0.1"],
	])("with a certificate %s", async (_, { by, ...issuing }, why, host = "localhost") => {
		// This node listens although its certificate does not allow it, as a false node would.
		const tls = await issue({ ...issuing, ...(by && { by: stranger }) });
		const address = (await listen(transportOf(tls))).replace("127.0.0.1", host);
		const error = await failure(transportOf(await issue({})).dial(address, near));
		expect(error).toMatchObject({ code: "SKEIN_TRANSPORT_UNREACHABLE", message: expect.stringMatching(why) });
		await expect.poll(() => warnings.length).toBe(1);
		expect(warnings[0]).toMatch(why);
		expect(links).toEqual([]);
	});
});

/** Waits until the connection has ended, and returns the bytes of Skein's protocol that the stranger could read. */
async function readAll(socket: Socket): Promise<string> {
	let text = "";
	socket.on("data", (bytes: Buffer) => {
		text += bytes.toString("latin1");
	});
	socket.on("error", () => undefined);
	await new Promise((resolve) => socket.once("close", resolve));
	return text;
}

describe("unauthenticated peers at a port with certificates", () => {
	it("get no hello without a certificate, with TLS 1.2, in plaintext, or with an earlier session", async () => {
		const files = await issue({ names: ["far"] });
		const port = Number(new URL(await listen(transportOf(files))).port);
		const common: ConnectionOptions = { port, host: "127.0.0.1", rejectUnauthorized: false };
		expect(await readAll(connectTls(common))).toMatch(/this node presented no certificate: set `tls`/);
		expect(await readAll(connectTls({ ...common, maxVersion: "TLSv1.2" }))).toBe("");
		const plain = connect(port, "127.0.0.1");
		plain.write("GET / HTTP/1.1\r\n\r\n");
		expect(await readAll(plain)).not.toMatch(/SKN1/);
		const good = await issueCertificate(authority, { names: ["near"], until: inDays(1) });
		const first = connectTls({ ...common, ...good });
		const session = await new Promise<Buffer>((resolve) => first.once("session", resolve));
		first.destroy();
		expect(await readAll(connectTls({ ...common, ...good, session }))).toMatch(/the TLS session was resumed/);
		expect(links).toEqual([]);
	});

	it("a plain node and one with certificates tell each other's owners what to change", async () => {
		const encrypted = transportOf(await issue({ names: ["far"] }));
		const plain = createTcpTransport({ observer });
		const atEncrypted = await failure(plain.dial(await listen(encrypted), near));
		expect(atEncrypted.message).toMatch(/certificates/);
		const atPlain = await failure(encrypted.dial(await listen(plain), near));
		expect(atPlain.message).toMatch(
			/If only one side has certificates \(`tls`\), give both certificates from the same CA/,
		);
		expect(warnings).toEqual([
			expect.stringMatching(/it does not use TLS: it has no certificate \(`tls`\)/),
			expect.stringMatching(/it uses TLS, but this node has no `secret` and no certificates \(`tls`\)/),
		]);
	});

	it("a node with a secret and one with certificates do, too", async () => {
		const certified = transportOf(await issue({ names: ["far"] }));
		const secret = { secret: "marker of a secret over tcp", cluster: "skein" };
		const secretive = createTcpTransport({ trust: createTrust({ secret, observer }) });
		expect((await failure(secretive.dial(await listen(certified), near))).message).toMatch(
			/it has certificates \(`tls`\), but this/,
		);
		expect((await failure(certified.dial(await listen(secretive), near))).message).toMatch(
			/it may have a `secret` instead/,
		);
		await expect
			.poll(() => warnings)
			.toEqual([
				expect.stringMatching(/it presented no certificate/),
				expect.stringMatching(/it may have certificates/),
			]);
	});
});

describe("files that change", () => {
	it("apply to new links, while open ones continue", async () => {
		const files = await issue({ names: ["before"] });
		const address = await listen(transportOf(files));
		const dialler = transportOf(await issue({}));
		const old = await dialler.dial(address, near);
		// For a moment the key does not belong to the certificate.
		const next = await issueCertificate(authority, { names: ["after"], until: inDays(5) });
		writeFileSync(files.cert, next.cert);
		expect((await dialler.dial(address, createSetup("second"))).identity).toBe("before");
		writeFileSync(files.key, next.key);
		let count = 0;
		await vi.waitFor(
			async () => {
				count += 1;
				const link = await dialler.dial(address, createSetup(`later-${count}`));
				expect(link.identity).toBe("after");
			},
			{ timeout: 60_000 },
		);
		const ended = vi.fn();
		void old.closed.then(ended);
		await new Promise((resolve) => setImmediate(resolve));
		expect(ended).not.toHaveBeenCalled();
		await old.close();
	});

	it("close the links of a peer that they revoke, by its name or by its number", async () => {
		const list = join(folder, "revoked");
		writeFileSync(list, "# none\n");
		const clock = createVirtualClock();
		const address = await listen(
			transportOf({ ...(await issue({ names: ["far"] })), revoked: [`file:${list}`] }, clock),
		);
		const stays = await transportOf(await issue({ names: ["stays"] })).dial(address, createSetup("stays"));
		const goes = await transportOf(await issue({ names: ["goes"] })).dial(address, createSetup("goes"));
		// A line that is not understood does not delay the others.
		writeFileSync(list, "has left:\nGOES # stolen\n");
		clock.advance(5_000);
		expect((await links[1]!.closed).error).toMatchObject({ cause: { message: "the certificate of goes is revoked" } });
		await goes.closed;
		expect((await failure(transportOf(await issue({ names: ["goes"] })).dial(address, near))).message).toMatch(
			/is revoked/,
		);
		await stays.close();
		expect(warnings[0]).toMatch(/revoked:1: "has left:" is not a certificate's name, serial number or fingerprint/);
	});

	it("keep a node from starting if a line of the revoked ones is not understood", async () => {
		const tls = { ...(await issue({})), revoked: ["goes", "node-b has left"] };
		await expect(listen(transportOf(tls))).rejects.toMatchObject({
			code: "SKEIN_CONFIG_LOAD",
			message: expect.stringContaining('"node-b has left" is not a certificate\'s name'),
		});
	});
});

it("a certificate that cannot be read, or is not that of its key, is reported at once", async () => {
	const [one, other] = [await issue({}), await issue({})];
	const loads = (tls: typeof one) => listen(transportOf(tls));
	await expect(loads({ ...one, cert: "/nowhere.pem" })).rejects.toMatchObject({ code: "SKEIN_CONFIG_LOAD" });
	await expect(loads({ ...one, key: other.key })).rejects.toThrow(/are not a matching certificate and key/);
});
