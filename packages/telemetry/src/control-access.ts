/** Protects a control address: TLS where other machines can reach it, an access token, and an audit log. */

import { randomBytes, timingSafeEqual } from "node:crypto";
import { readFile } from "node:fs/promises";
import {
	createServer,
	type IncomingHttpHeaders,
	type IncomingMessage,
	type RequestListener,
	type Server,
} from "node:http";
import { createServer as createEncrypted, type Server as EncryptedServer } from "node:https";
import { decodeText, realClock, SkeinError } from "@skein/kernel";
import type { HttpAddress } from "@skein/kernel/http";
import type { ControlCertificate } from "@skein/runtime";
import { writeNodeLog } from "@skein/runtime/seam";

/**
 * The server reads its certificate again when that was renewed.
 * @throws SKEIN_TRANSPORT_INSECURE without a certificate that it needs, SKEIN_CONFIG_INVALID if that cannot be used
 */
export async function createControlServer(
	{ isOwn, written, port }: HttpAddress,
	certificate: ControlCertificate | undefined,
	respond: RequestListener,
): Promise<Server> {
	if (isOwn) return createServer(respond);
	if (certificate === undefined) {
		throw new SkeinError(
			"SKEIN_TRANSPORT_INSECURE",
			`control is ${written}, which other machines can reach, but this node has no certificate (\`tls\`); use 127.0.0.1:${port}, and a tunnel for remote access. To serve only /health, /ready and /metrics to other machines, set \`health\``,
		);
	}
	try {
		const texts = await read(certificate);
		const server = createEncrypted({ ...texts, minVersion: "TLSv1.2" }, respond);
		follow(server, certificate, texts);
		return server;
	} catch (cause) {
		const message = `control is ${written}, but this node's certificate cannot be used: ${(cause as Error).message}`;
		throw new SkeinError("SKEIN_CONFIG_INVALID", message, { cause });
	}
}

/** How often the files are polled, as for links. */
const POLL_MS = 5_000;

interface Texts {
	readonly cert: string;
	readonly key: string;
}

async function read(certificate: ControlCertificate): Promise<Texts> {
	const [cert, key] = await Promise.all([readFile(certificate.cert), readFile(certificate.key)]);
	return { cert: decodeText(cert), key: decodeText(key) };
}

/** While the files do not fit together, because they are being replaced, the earlier certificate stays in use. */
function follow(server: EncryptedServer, certificate: ControlCertificate, used: Texts): void {
	realClock.schedule(POLL_MS, async () => {
		let texts = used;
		try {
			texts = await read(certificate);
			if (texts.cert !== used.cert || texts.key !== used.key)
				server.setSecureContext({ ...texts, minVersion: "TLSv1.2" });
		} catch {
			texts = used;
		}
		if (server.listening) follow(server, certificate, texts);
	});
}

/** The secret of a control address. The printed address contains it, and later the browser sends it as a cookie. */
export class AccessToken {
	readonly text = randomBytes(24).toString("base64url");
	readonly #cookie: string;

	/**
	 * @param port is part of the cookie's name, because a host has one set of cookies for all its ports, and each port
	 * may belong to another node
	 */
	constructor(port: number) {
		this.#cookie = `skein-${port}`;
	}

	/** The header that stores the token in the browser, for this address only. */
	get setCookie(): string {
		return `${this.#cookie}=${this.text}; Path=/; HttpOnly; SameSite=Strict`;
	}

	matches(given: string): boolean {
		const [one, other] = [Buffer.from(given), Buffer.from(this.text)];
		return one.length === other.length && timingSafeEqual(one, other);
	}

	isIn({ cookie = "" }: IncomingHttpHeaders): boolean {
		const start = `${this.#cookie}=`;
		const parts = cookie.split(";").map((part) => part.trim());
		return parts.some((part) => part.startsWith(start) && this.matches(part.slice(start.length)));
	}
}

/**
 * Writes into the log of a node what people do on its dashboard, and from where. Other nodes know only the name of this one,
 * whose rights the dashboard has.
 * @param node the name of the node that serves the dashboard
 */
export function noteAction(node: string, { socket, url = "" }: IncomingMessage): void {
	const [path, query] = url.split("?", 2);
	const params = new URLSearchParams(query);
	// The value of a signal to a run may be secret.
	params.delete("value");
	// The rest stays encoded, so it cannot look like another line.
	const requested = `${path}${params.size > 0 ? `?${params}` : ""}`.replaceAll("%2F", "/");
	const message = `dashboard of ${node}: ${socket.remoteAddress} requested ${requested}`;
	process.stderr.write(`skein: ${message}\n`);
	writeNodeLog({ node, level: "info", message });
}
