/**
 * Creates the authority of a cluster, and certificates that it signs. Only the command and tests import this file,
 * because the library that it needs is large.
 */
import { webcrypto } from "node:crypto";
import { isIP } from "node:net";
import "reflect-metadata";
import type { X509Certificate as Certificate } from "@peculiar/x509";
import { realDate } from "@skein/kernel";

// This is not an import statement. Bundlers would move that above the code that the library needs first.
const {
	AuthorityKeyIdentifierExtension,
	BasicConstraintsExtension,
	ExtendedKeyUsage,
	ExtendedKeyUsageExtension,
	KeyUsageFlags,
	KeyUsagesExtension,
	PemConverter,
	SubjectAlternativeNameExtension,
	SubjectKeyIdentifierExtension,
	X509Certificate,
	X509CertificateGenerator,
} = await import("@peculiar/x509");

/** Both are PEM texts. */
export interface CertificateWithKey {
	readonly cert: string;
	readonly key: string;
}

export interface Issuing {
	/** DNS names, URIs and IP addresses. The first URI, or else the first DNS name, identifies the owner. */
	readonly names: readonly string[];
	/** Default: one hour ago, because clocks differ. */
	readonly from?: Date;
	readonly until: Date;
	/** A node both dials and is dialled. A program that only calls is a client. Default: node. */
	readonly use?: "node" | "client";
}

const HOUR_MS = 3_600_000;
const anHourAgo = (): Date => new Date(realDate() - HOUR_MS);

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const SIGNS = KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign;

/** The authority that all nodes of a cluster trust. */
export async function createAuthority(name: string, until: Date): Promise<CertificateWithKey> {
	const keys = await createKeys();
	const certificate = await X509CertificateGenerator.createSelfSigned({
		name: [{ CN: [name] }],
		notBefore: anHourAgo(),
		notAfter: until,
		keys,
		signingAlgorithm: ALGORITHM,
		extensions: [
			new BasicConstraintsExtension(true, 0, true),
			new KeyUsagesExtension(SIGNS, true),
			await SubjectKeyIdentifierExtension.create(keys.publicKey),
		],
	});
	return asPem(certificate, keys);
}

export async function issueCertificate(authority: CertificateWithKey, issuing: Issuing): Promise<CertificateWithKey> {
	const { names, from = anHourAgo(), until, use = "node" } = issuing;
	const issuer = new X509Certificate(authority.cert);
	const keys = await createKeys();
	const uses =
		use === "client" ? [ExtendedKeyUsage.clientAuth] : [ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth];
	const certificate = await X509CertificateGenerator.create({
		subject: [{ CN: [names[0] ?? ""] }],
		issuer: issuer.subject,
		notBefore: from,
		notAfter: until,
		publicKey: keys.publicKey,
		signingKey: await readKey(authority.key),
		signingAlgorithm: ALGORITHM,
		extensions: [
			new BasicConstraintsExtension(false, undefined, true),
			new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
			new ExtendedKeyUsageExtension(uses),
			...(names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names.map(toName))]),
			// Without this, a certificate with the same name as its authority would look like one that has signed
			// itself.
			await SubjectKeyIdentifierExtension.create(keys.publicKey),
			await AuthorityKeyIdentifierExtension.create(issuer.publicKey),
		],
	});
	return asPem(certificate, keys);
}

function toName(value: string): { type: "url" | "ip" | "dns"; value: string } {
	if (value.includes("://")) return { type: "url", value };
	return { type: isIP(value) === 0 ? "dns" : "ip", value };
}

const createKeys = (): Promise<webcrypto.CryptoKeyPair> =>
	webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);

const readKey = (pem: string): Promise<webcrypto.CryptoKey> =>
	webcrypto.subtle.importKey("pkcs8", PemConverter.decodeFirst(pem), ALGORITHM, false, ["sign"]);

async function asPem(certificate: Certificate, { privateKey }: webcrypto.CryptoKeyPair): Promise<CertificateWithKey> {
	const key = PemConverter.encode(await webcrypto.subtle.exportKey("pkcs8", privateKey), "PRIVATE KEY");
	return { cert: `${certificate.toString("pem")}\n`, key: `${key}\n` };
}
