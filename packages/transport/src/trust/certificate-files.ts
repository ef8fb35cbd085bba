/**
 * Reads the files of a node's certificate, and reads them again when they change.
 *
 * F1 If the files do not fit together, for example while they are being replaced, the earlier ones stay in use.
 */
import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { SecureContext } from "node:tls";
import { decodeText, errorMessage, SkeinError } from "@skein/kernel";
import { RevokedList } from "./revoked-list.js";
import { loadTls, PROTOCOL } from "./trust.js";

export interface CertificateOptions {
	/** These are PEM files: the authority that all nodes trust, and the certificate and the key of this node. */
	readonly ca: string;
	readonly cert: string;
	readonly key: string;
	/**
	 * The names, serial numbers and fingerprints of certificates that get no link. `file:path` means a file with one of
	 * them on each line.
	 */
	readonly revoked?: readonly string[] | undefined;
}

export interface CertificateTexts {
	readonly ca: string;
	readonly cert: string;
	readonly key: string;
}

export class CertificateFiles {
	/** The encryption of new links. */
	context: SecureContext | undefined;
	texts: CertificateTexts = { ca: "", cert: "", key: "" };
	readonly revoked: RevokedList;
	readonly #options: CertificateOptions;

	constructor(options: CertificateOptions) {
		this.#options = options;
		this.revoked = new RevokedList(options.revoked ?? []);
	}

	/**
	 * Returns whether there is a new certificate.
	 * @param onProblem gets what is wrong in the list of revoked certificates. The rest of the list counts
	 * @throws SKEIN_CONFIG_LOAD
	 */
	async read(onProblem: (problem: string) => void): Promise<boolean> {
		for (const problem of await this.revoked.read()) onProblem(problem);
		const [ca, cert, key] = await Promise.all([this.#text("ca"), this.#text("cert"), this.#text("key")]);
		const { texts } = this;
		if (this.context !== undefined && ca === texts.ca && cert === texts.cert && key === texts.key) return false;
		const context = this.#createContext({ ca, cert, key });
		[this.context, this.texts] = [context, { ca, cert, key }];
		return true;
	}

	#createContext(texts: CertificateTexts): SecureContext {
		const { cert, key } = this.#options;
		try {
			new X509Certificate(texts.ca);
			return loadTls().createSecureContext({ ...PROTOCOL, ...texts });
		} catch (cause) {
			const why = errorMessage(cause);
			const message = `tls: ${cert} and ${key} are not a matching certificate and key, or the CA is invalid: ${why}`;
			throw new SkeinError("SKEIN_CONFIG_LOAD", message, { cause });
		}
	}

	async #text(which: "ca" | "cert" | "key"): Promise<string> {
		return readText(this.#options[which], `tls.${which}`);
	}
}

async function readText(path: string, key: string): Promise<string> {
	try {
		return decodeText(await readFile(path));
	} catch (cause) {
		const message = `${key}: ${path} cannot be read: ${(cause as Error).message}`;
		throw new SkeinError("SKEIN_CONFIG_LOAD", message, { cause });
	}
}
