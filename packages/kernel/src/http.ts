/** Skein's HTTP servers share this code. It is a separate entry because worker threads have no HTTP server. */
import { once } from "node:events";
import type { IncomingHttpHeaders } from "node:http";
import { type AddressInfo, isIP, type Server } from "node:net";
import { SkeinError } from "./skein-error.js";

/** What Skein's HTTP servers share. It is a separate entry because worker threads have no HTTP server. */

export interface HttpAddress {
	/** The user's name for the address, such as `control`. */
	readonly name: string;
	readonly written: string;
	readonly host: string;
	readonly port: number;
	/** True if other machines cannot reach the address. */
	readonly isOwn: boolean;
}

/** @throws SKEIN_CONFIG_INVALID */
export function parseHttpAddress(name: string, written: string): HttpAddress {
	const [, six, given = "", digits = ""] = /^(?:\[([^\]]+)\]|([^:/]+)):(\d{1,5})$/.exec(written.trim()) ?? [];
	const host = six ?? (given.toLowerCase() === "localhost" ? "127.0.0.1" : given);
	const port = Number(digits);
	if (digits === "" || port > 65_535 || (six !== undefined && isIP(six) !== 6))
		throw new SkeinError(
			"SKEIN_CONFIG_INVALID",
			`${name} must be an address such as "127.0.0.1:7400", got ${JSON.stringify(written)}`,
		);
	return { name, written, host, port, isOwn: host === "::1" || (isIP(host) === 4 && host.startsWith("127.")) };
}

/**
 * Makes the server listen at the address, and resolves with the server's origin, such as `http://127.0.0.1:7400`, which has the real port.
 * @throws SKEIN_TRANSPORT_IN_USE, SKEIN_TRANSPORT_ADDRESS
 */
export async function listenHttp(server: Server, { name, written, host, port }: HttpAddress): Promise<string> {
	server.listen({ host, port });
	try {
		await once(server, "listening");
	} catch (cause) {
		const isTaken = (cause as NodeJS.ErrnoException).code === "EADDRINUSE";
		const why = isTaken ? "is already in use; port 0 picks a free port" : `cannot be used: ${(cause as Error).message}`;
		throw new SkeinError(isTaken ? "SKEIN_TRANSPORT_IN_USE" : "SKEIN_TRANSPORT_ADDRESS", `${name} ${written} ${why}`, {
			cause,
		});
	}
	return `http://${isIP(host) === 6 ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`;
}

const NONE: ReadonlySet<string> = new Set();

/**
 * Decides who may send requests to a server on this machine at all. The browser of a person who uses this machine lets pages of
 * other sites send requests here. If such a site has a host name that leads to this machine, its page can read the responses, too.
 * So the Host header is checked first, and then the page that the request comes from.
 * Says why the request is refused, whatever its method, or undefined if it may proceed.
 * @param scheme that of the server itself
 * @param origins further origins that may send requests, such as `https://app.example`; each one allows its host, too
 */
export function refuseForeign(
	headers: IncomingHttpHeaders,
	origins = NONE,
	scheme: "http" | "https" = "http",
): string | undefined {
	const { host = "", origin, "sec-fetch-site": site } = headers;
	if (!isKnownHost(host) && !origins.has(`http://${host}`) && !origins.has(`https://${host}`))
		return "This server only accepts requests for localhost or an IP address.";
	if (origin !== undefined && origins.has(origin)) return undefined;
	if (origin !== undefined && origin !== `${scheme}://${host}`) return "Cross-origin requests are not allowed.";
	if (site !== undefined && site !== "same-origin" && site !== "none")
		return "Cross-site requests are not allowed. Open this URL from the address bar.";
	return undefined;
}

/** Accepts only names that no other site can have. */
function isKnownHost(host: string): boolean {
	const [, six, name = ""] = /^(?:\[([^\]]+)\]|([^:]+))(?::\d+)?$/.exec(host) ?? [];
	return six === undefined ? name.toLowerCase() === "localhost" || isIP(name) === 4 : isIP(six) === 6;
}

/** Every response has these headers. A page may run scripts of its own server only, may not be shown in a frame, and is not stored. */
export const pageHeaders = {
	"cache-control": "no-store",
	"content-security-policy":
		"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
	"cross-origin-resource-policy": "same-origin",
	"referrer-policy": "no-referrer",
	"x-content-type-options": "nosniff",
} as const;
