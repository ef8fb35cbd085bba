/**
 * The certificates that get no link, as people and tools write them down: by name, serial number or fingerprint.
 *
 * V1 A line is understood, or it is a problem that names the line. No line is skipped.
 * V2 If a file cannot be read, its earlier content stays in force.
 */
import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { decodeText } from "@skein/kernel";
import { marksIn, marksOf } from "./certificate-marks.js";

interface Part {
	readonly text: string;
	readonly marks: readonly string[];
	readonly problems: readonly string[];
}

/** A line end of any system, also one that a word processor saves. */
const LINE_END = /\r\n|[\n\r\v\f\u0085\u2028\u2029]/;

/** `openssl x509 -text` writes long numbers into the line after these. */
const TITLE = /^\s*(?:serial number|x509v3 subject key identifier):\s*$/i;

export class RevokedList {
	/** Each entry of the configuration: a line, or `file:path`. */
	#entries: readonly string[];
	readonly #parts = new Map<string, Part>();
	#marks: ReadonlySet<string> = new Set();

	constructor(entries: readonly string[]) {
		this.#entries = entries;
	}

	/** Replaces the entries. They count from the next `read`. */
	use(entries: readonly string[]): void {
		this.#entries = entries;
		for (const entry of this.#parts.keys()) if (!entries.includes(entry)) this.#parts.delete(entry);
	}

	/** Reads the files. What is understood counts at once. Returns what is not, one string for each line. */
	async read(): Promise<readonly string[]> {
		const problems: string[] = [];
		for (const entry of this.#entries) {
			const path = /^\s*file:(.*)$/is.exec(entry)?.[1]?.trim();
			let text = entry;
			try {
				if (path !== undefined) text = decodeText(await readFile(path));
			} catch (error) {
				problems.push(`tls.revoked: ${path} cannot be read: ${(error as Error).message}`);
				continue;
			}
			if (this.#parts.get(entry)?.text !== text) this.#parts.set(entry, parse(text, path));
			problems.push(...this.#parts.get(entry)!.problems);
		}
		this.#marks = new Set([...this.#parts.values()].flatMap(({ marks }) => marks));
		return problems;
	}

	has(certificate: X509Certificate): boolean {
		return this.#marks.size > 0 && marksOf(certificate).some((mark) => this.#marks.has(mark));
	}
}

function parse(text: string, path: string | undefined): Part {
	const marks: string[] = [];
	const problems: string[] = [];
	let title = "";
	// The empty line at the end shows a title that nothing follows.
	for (const [index, line] of [...withFingerprints(text).split(LINE_END), ""].entries()) {
		if (TITLE.test(line)) {
			title = line;
			continue;
		}
		let found = marksIn(title + line);
		if (found === undefined) {
			problems.push(problemOf(title + line, path === undefined ? "" : `${path}:${index + 1}: `));
			if (title !== "") found = marksIn(line);
		}
		marks.push(...(found ?? []));
		title = "";
	}
	return { text, marks, problems };
}

/** A certificate itself may be in the list. Its fingerprint replaces it, and the other lines keep their numbers. */
function withFingerprints(text: string): string {
	return text.replace(/-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----/gs, (pem) => {
		try {
			return new X509Certificate(pem).fingerprint256 + pem.replace(/[^\n]+/g, "");
		} catch {
			return pem;
		}
	});
}

function problemOf(line: string, place: string): string {
	const shown = JSON.stringify(line.length > 80 ? `${line.slice(0, 80)}…` : line);
	return (
		`tls.revoked: ${place}${shown} is not a certificate's name, serial number or fingerprint. ` +
		"Write one per line, a file as file:path, and comments after #"
	);
}
