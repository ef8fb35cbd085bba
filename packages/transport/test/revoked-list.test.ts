import { createHash, X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { savedAgain } from "@skein/testkit";
import { createAuthority, issueCertificate } from "@skein/transport/certificates";
import { afterAll, describe, expect, it } from "vitest";
import { CertificateFiles } from "../src/trust/certificate-files.js";
import { RevokedList } from "../src/trust/revoked-list.js";

const folder = mkdtempSync(join(tmpdir(), "skein-revoked-"));
afterAll(() => rmSync(folder, { recursive: true }));

const until = new Date(Date.now() + 86_400_000);
const authority = await createAuthority("test", until);
const certify = async (...names: string[]) => {
	const { cert } = await issueCertificate(authority, { names, until });
	return new X509Certificate(cert);
};
const certificate = await certify("Node-B.example", "spiffe://acme/web#1", "127.0.0.9");
const other = await certify("node-a", "spiffe://acme/api");

const { serialNumber: serial, fingerprint, fingerprint256 } = certificate;
const pairs = serial.match(/../g)!;
const key = certificate.publicKey.export({ type: "spki", format: "der" });
/** The key is a point on a curve of 256 bits, which has 65 bytes. */
const ofKey = createHash("sha1").update(key.subarray(-65)).digest("hex").match(/../g)!.join(":");

/** Reads a list from a file, and returns whether it has the two certificates, and its problems. */
async function read(content: string | Uint8Array) {
	const path = join(folder, "revoked.txt");
	writeFileSync(path, content);
	const list = new RevokedList([`file:${path}`]);
	const problems = (await list.read()).map((problem) => problem.replaceAll(folder, ""));
	return { has: [list.has(certificate), list.has(other)], problems };
}

describe("a list of revoked certificates", () => {
	it.each([
		"node-b.example",
		"NODE-B.EXAMPLE.  # has left",
		"  'node-b.example',",
		"\u201cnode-b.example\u201d ; has left",
		"DNS:node-b.example",
		"CN=node-b.example",
		"subject=C = DE, CN = node-b.example, O = Acme",
		"/C=DE/CN=node-b.example",
		"*.example",
		"spiffe://acme/web#1 # has left",
		"URI:spiffe://acme/web#1",
		"IP Address:127.0.0.9",
		serial,
		serial.toLowerCase(),
		`0x${serial}`,
		`000${serial}`,
		`serial=${serial}`,
		`"serial=${serial}"`,
		`Serial Number:\n            ${pairs.join(":").toLowerCase()}`,
		pairs.join(" "),
		`SHA1 Fingerprint=${fingerprint}`,
		`sha256 Fingerprint=${fingerprint256}`,
		`\u200e${fingerprint.replaceAll(":", " ").toLowerCase()}`,
		`X509v3 Subject Key Identifier: \n    ${ofKey}`,
		createHash("sha256").update(key).digest("hex"),
		certificate.toString(),
	])("has a certificate that is written as %j", async (line) => {
		expect(await read(`# none\n\n${line}\n`)).toEqual({ has: [true, false], problems: [] });
		expect(await read(`${line}\r\nunknown\r\n`)).toEqual({ has: [true, false], problems: [] });
	});

	it("reads digits alone as hexadecimal, and a number that is written twice", async () => {
		const { publicKey, fingerprint512 } = certificate;
		const numbers = { serialNumber: "1001", fingerprint, fingerprint256, fingerprint512, publicKey };
		const numbered = { ...numbers, toLegacyObject: () => ({}) } as unknown as X509Certificate;
		for (const [line, isRevoked] of [
			["1001", true],
			["4097", false],
			["4097 (0x1001)", true],
			["Serial Number: 4097 (0x1001)", true],
		] as const) {
			const list = new RevokedList([line]);
			expect([line, await list.read(), list.has(numbered)]).toEqual([line, [], isRevoked]);
		}
	});

	it.each([
		"node-b has left",
		"node-b, node-c",
		'"node-b',
		"node-b.pem",
		"file:more.txt",
		"tcp://node-b:7420",
		"node-b:7420",
		"host:node-b",
		"node-*",
		"serial=",
		"serial=10O1",
		"4097 (0x1002)",
		"Serial Number:",
		"sha256 Fingerprint=AA:BB",
		"SHA256:c2VjcmV0",
		"O = Acme",
		"-----BEGIN X509 CRL-----",
	])("names the line %j, which it does not understand, and uses the others", async (line) => {
		const { has, problems } = await read(`node-a\n${line}\nnode-b.example`);
		expect(has).toEqual([true, true]);
		expect(problems).toEqual([
			expect.stringMatching(/^tls\.revoked: \/revoked\.txt:[23]: ".* is not a certificate's name, serial/),
		]);
	});

	it.each<readonly [string, Uint8Array]>([
		...savedAgain("node-x\nnode-b.example\n"),
		["line ends of old machines", Buffer.from("node-x\rnode-b.example")],
	])("may have %s", async (_, bytes) => expect(await read(bytes)).toEqual({ has: [true, false], problems: [] }));

	it.each(savedAgain(`${authority.cert}\n`))("is stored with certificates and keys that may have %s", async (_, ca) => {
		const issued = await issueCertificate(authority, { names: ["node-c"], until });
		const files = { ca: join(folder, "ca.pem"), cert: join(folder, "c.pem"), key: join(folder, "c.key") };
		const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le");
		writeFileSync(files.ca, ca);
		writeFileSync(files.cert, utf16(issued.cert));
		writeFileSync(files.key, utf16(issued.key));
		expect(await new CertificateFiles(files).read((problem) => expect.unreachable(problem))).toBe(true);
	});

	it("keeps the last contents of a file while the file cannot be read", async () => {
		const path = join(folder, "later.txt");
		writeFileSync(path, "node-a\n");
		const list = new RevokedList([`file:${path}`, "node-x"]);
		expect(await list.read()).toEqual([]);
		rmSync(path);
		expect(await list.read()).toEqual([expect.stringMatching(/^tls\.revoked: .*later\.txt cannot be read: ENOENT/)]);
		expect(list.has(other)).toBe(true);
	});
});
