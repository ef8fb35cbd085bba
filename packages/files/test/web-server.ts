/** A web server on this machine's loopback address for the files of a directory, with or without ranges. */
import { readFile, stat } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

export interface WebServer extends AsyncDisposable {
	/** It ends with a slash. */
	readonly url: string;
	/** The requests: the method, the path and the range of each. */
	readonly asked: string[];
	close(): Promise<void>;
}

export interface WebServerOptions {
	readonly ranges: boolean;
	/** Responds to a request in another way. Returns true if it has responded. */
	readonly answer?: (request: IncomingMessage, response: ServerResponse) => boolean;
}

export async function startWebServer(folder: string, { ranges, answer }: WebServerOptions): Promise<WebServer> {
	const asked: string[] = [];
	const server = createServer(async (request, response) => {
		const { range = "" } = request.headers;
		asked.push(`${request.url} ${range}`.trim());
		if (answer?.(request, response) === true) return;
		try {
			const path = join(folder, decodeURIComponent(request.url ?? ""));
			const [bytes, state] = await Promise.all([readFile(path), stat(path, { bigint: true })]);
			response.setHeader("last-modified", state.mtime.toUTCString());
			const [, from, to] = /^bytes=(\d+)-(\d+)$/.exec(range) ?? [];
			if (!ranges || from === undefined) response.end(bytes);
			else if (bytes.length === 0) response.writeHead(416, { "content-range": "bytes */0" }).end();
			else {
				const part = bytes.subarray(Number(from), Number(to) + 1);
				const place = `bytes ${from}-${Number(from) + part.length - 1}/${bytes.length}`;
				response.writeHead(206, { "content-range": place, etag: `"${state.ino}-${state.mtimeNs}"` }).end(part);
			}
		} catch {
			response.writeHead(404).end("not found");
		}
	});
	await new Promise<void>((ready) => server.listen(0, "127.0.0.1", ready));
	const close = async (): Promise<void> => {
		server.closeAllConnections();
		await new Promise((closed) => server.close(closed));
	};
	const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
	return { url, asked, close, [Symbol.asyncDispose]: close };
}
