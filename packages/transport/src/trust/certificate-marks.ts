/**
 * What identifies a certificate in a list: its names, its serial number, and the fingerprints of the certificate and of
 * its key. Names are in small letters, and numbers are hexadecimal digits in capital letters.
 */
import { createHash, type KeyObject, type X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { domainToASCII } from "node:url";
import { loadTls } from "./trust.js";

/** Certificates do not change, and a list is compared with those of all links again and again. */
const known = new WeakMap<X509Certificate, readonly string[]>();

export function marksOf(certificate: X509Certificate): readonly string[] {
	let marks = known.get(certificate);
	if (marks === undefined) {
		const { uris, hosts, addresses } = namesOf(certificate);
		// If `toLegacyObject` is the first to load `node:tls`, Node.js leaves that module without `createSecureContext`.
		loadTls();
		const { subject } = certificate.toLegacyObject();
		const commonNames = [subject?.CN ?? []].flat() as string[];
		const wildcards = hosts.map((host) => host.replace(/^[^.]+/, "*"));
		const { serialNumber, fingerprint, fingerprint256, fingerprint512, publicKey } = certificate;
		marks = [
			...[...uris, ...hosts, ...wildcards, ...addresses, ...commonNames].map(plainName),
			...[serialNumber, fingerprint, fingerprint256, fingerprint512, ...fingerprintsOf(publicKey)].map(plainNumber),
		];
		known.set(certificate, marks);
	}
	return marks;
}

/** A remark begins with a sign of its own. In an address such as `https://a/#b`, the number sign belongs to the name. */
const REMARK = /(?:^|\s)(?:#|;|\/\/).*$|(?<!\/\/\S*)#.*$/;
const QUOTED = /^(["'`\u201c\u201d\u201e\u2018\u2019])(.*)["'`\u201c\u201d\u2018\u2019]$/;

const NUMBER = /^(?:serial(?:[ _-]?n(?:umber|o\.?))?(?: \(hex\))?|(?:x509v3 )?subject key identifier)\s*[:=]\s*(.*)$/i;
const FINGERPRINT = /^(?:(?:sha-?|md)\d+(?: (?:fingerprint|thumbprint))?|fingerprint|thumbprint)\s*[:=]\s*(.*)$/i;
/** The number of digits with SHA-1, SHA-256 and SHA-512. */
const LENGTHS: readonly number[] = [40, 64, 128];
/** In the subject of a certificate, other attributes may stand before and after the name. */
const COMMON_NAME = /^(?:subject\s*[:=]\s*)?(?:.*[,/+]\s*)?CN\s*[:=]\s*("[^"]*"|(?:[^,/+\\]|\\.)+)/i;
const ALTERNATIVE = /^(?:DNS|IP(?: Address)?)\s*[:=]\s*(.*)$/i;

const HOST = /^(?:\*\.)?[\p{L}\p{N}_][\p{L}\p{M}\p{N}_.-]*$/u;
/**
 * Any string with a colon could be a URI, also `host:port` and a mistyped number. Others than these need `URI:` before
 * them.
 */
const URI = /^(?!(?:file|tcp|unix|nats|memory):)(?:(?:urn|tag|did|mailto):|[a-z][a-z\d+.-]*:\/\/)\S+$/i;
const MARKED_URI = /^URI\s*[:=]\s*(\S+)$/i;
/** These are names of files, such as that of the certificate. */
const FILE = /\.(?:pem|crt|cer|crl|txt)$/i;

/**
 * Returns the marks that one line of a list stands for: none if it is empty or a remark, and several if it can be a
 * name and a number. The result is undefined if it is not understood.
 */
export function marksIn(line: string): readonly string[] | undefined {
	// Windows copies an invisible character with each fingerprint.
	const visible = line.replace(/\p{Cf}/gu, "").replace(REMARK, "");
	const text = unquoted(visible.trim().replace(/[,;\s]+$/, ""));
	if (text === "") return [];
	const number = NUMBER.exec(text)?.[1];
	if (number !== undefined) return numberIn(number);
	const fingerprint = FINGERPRINT.exec(text)?.[1];
	if (fingerprint !== undefined)
		return LENGTHS.includes(fingerprint.replace(/[: ]/g, "").length) ? numberIn(fingerprint) : undefined;
	const marked = MARKED_URI.exec(text)?.[1] ?? (URI.test(text) ? undefined : COMMON_NAME.exec(text)?.[1]);
	if (marked !== undefined) return [plainName(unescaped(unquoted(marked.trim())))];
	const digits = numberIn(text) ?? [];
	const name = unquoted(ALTERNATIVE.exec(text)?.[1] ?? text);
	const isName = isIP(name) !== 0 || ((HOST.test(name) || URI.test(name)) && !FILE.test(name));
	return isName ? [...digits, plainName(name)] : digits.length > 0 ? digits : undefined;
}

const unquoted = (text: string): string => QUOTED.exec(text)?.[2]?.trim() ?? text;

/** OpenSSL writes letters beyond ASCII as bytes, such as `\C3\B6`. */
const unescaped = (text: string): string =>
	text
		.replace(/(?:\\[\dA-F]{2})+/gi, (bytes) => Buffer.from(bytes.replaceAll("\\", ""), "hex").toString())
		.replace(/\\(.)/g, "$1");

function numberIn(text: string): readonly string[] | undefined {
	// OpenSSL writes a short number twice: 4097 (0x1001).
	const [, decimal, hexadecimal] = /^(\d+) \(0x([\da-f]+)\)$/i.exec(text) ?? [];
	if (decimal !== undefined)
		return BigInt(decimal) === BigInt(`0x${hexadecimal}`) ? [plainNumber(hexadecimal!)] : undefined;
	const digits = text.replace(/^0x/i, "");
	const isNumber = /^[\da-f:]*[\da-f][\da-f:]*$/i.test(digits) || /^[\da-f]{2}(?: [\da-f]{2})+$/i.test(digits);
	return isNumber ? [plainNumber(digits)] : undefined;
}

/** It may have colons or spaces between its bytes, and begin with zeros. */
const plainNumber = (digits: string): string =>
	digits
		.replace(/[: ]/g, "")
		.replace(/^0+(?=.)/, "")
		.toUpperCase();

/** Capital letters do not matter, and a name in DNS may end with a dot. */
function plainName(name: string): string {
	const whole = name.normalize("NFC").toLowerCase().replace(/\.$/, "");
	return /[^ -~]/.test(whole) ? domainToASCII(whole) || whole : whole;
}

/** That of the whole key, and the one that certificates contain as "Subject Key Identifier". */
function fingerprintsOf(key: KeyObject): string[] {
	const whole = key.export({ type: "spki", format: "der" });
	// Two headers are before the bits of the key: that of the whole, and the description of the algorithm.
	const algorithm = headerEnd(whole, 0);
	const bits = headerEnd(whole, algorithm + 2 + whole[algorithm + 1]!) + 1;
	return [
		createHash("sha256").update(whole).digest("hex"),
		createHash("sha1").update(whole.subarray(bits)).digest("hex"),
	];
}

/** A length of 128 or more follows in further bytes. */
const headerEnd = (der: Buffer, at: number): number => at + 2 + (der[at + 1]! < 128 ? 0 : der[at + 1]! - 128);

/**
 * The string has entries `kind:value` with commas between them. A value with special characters is in quotes, like in
 * JSON.
 */
const ENTRY = /(?:^|, )(DNS|URI|IP Address):("(?:[^"\\]|\\.)*"|[^,]*)/g;

interface CertificateNames {
	readonly uris: readonly string[];
	readonly hosts: readonly string[];
	readonly addresses: readonly string[];
}

function namesOf({ subjectAltName = "" }: Pick<X509Certificate, "subjectAltName">): CertificateNames {
	const entries = [...subjectAltName.matchAll(ENTRY)].map(([, kind = "", value = ""]) => ({
		kind,
		value: value.startsWith('"') ? (JSON.parse(value) as string) : value,
	}));
	const all = (wanted: string): string[] => entries.flatMap(({ kind, value }) => (kind === wanted ? [value] : []));
	return { uris: all("URI"), hosts: all("DNS"), addresses: all("IP Address") };
}

/**
 * Finds the name of a certificate's owner. It is the first URI, such as `spiffe://acme/web`, or else the first DNS
 * name.
 * The result is undefined if the certificate has no name.
 */
export function certificateName(certificate: X509Certificate): string | undefined {
	const { uris, hosts } = namesOf(certificate);
	return uris[0] ?? hosts[0];
}

/**
 * Whether the certificate fits the host that was dialled. Nodes send each other addresses, and certificates of nodes
 * seldom contain these. So the host must be in the certificate only if the certificate has any entries of the same
 * kind, names or addresses.
 */
export function fitsHost(certificate: X509Certificate, host: string): boolean {
	const { hosts, addresses } = namesOf(certificate);
	if (isIP(host) !== 0) return addresses.length === 0 || certificate.checkIP(host) !== undefined;
	return hosts.length === 0 || certificate.checkHost(host, { subject: "never" }) !== undefined;
}
