/** One writable bucket on the loopback address. As in Amazon S3, and unlike in MinIO, a key can be any string. */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";

/** Those of vitest. */
interface TestHooks {
	onTestFinished(cleanUp: () => void): void;
	stubEnv(name: string, value: string): unknown;
}

interface Stored {
	readonly body: Buffer;
	readonly headers: Record<string, unknown>;
	readonly etag: string;
}

let lastId = 0;

/** Serves the bucket until the test ends, and points the environment variables at it. */
export async function serveMemoryBucket(
	{ onTestFinished, stubEnv }: TestHooks,
	texts: Record<string, string> = {},
): Promise<MemoryBucket> {
	// `skein/testing` imports this package, and should not load that module.
	const { createServer } = await import("node:http");
	const bucket = new MemoryBucket();
	for (const [key, text] of Object.entries(texts)) bucket.put(key, text);
	const server = createServer(async (request, response) => bucket.respond(request, await buffer(request), response));
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => server.close().closeAllConnections());
	// The client remembers what a store supports by its URL, and a port may be reused.
	stubEnv("AWS_ENDPOINT_URL", `http://127.0.0.1:${(server.address() as AddressInfo).port}/${++lastId}`);
	stubEnv("AWS_ACCESS_KEY_ID", "test");
	stubEnv("AWS_SECRET_ACCESS_KEY", "test");
	stubEnv("AWS_EC2_METADATA_DISABLED", "true");
	return bucket;
}

/** It ignores the conditions of writes. */
export class MemoryBucket {
	readonly objects = new Map<string, Stored>();
	/** Returns the status with which a request fails, or the body of a response with status 200. */
	refuse: (request: IncomingMessage) => number | string | undefined = () => undefined;
	/** The size that is reported for an object, instead of its real one. */
	readonly sizes = new Map<string, number>();
	#upload = { headers: {}, parts: [] as Buffer[] };

	put(key: string, body: string | Buffer, all: object = {}): string {
		const stored = Object.entries(all).filter(([name]) => /^(?:x-amz-meta-|cache-|content-(?:type|enc))/.test(name));
		this.objects.set(key, { body: Buffer.from(body), headers: Object.fromEntries(stored), etag: `"${++lastId}"` });
		return `"${lastId}"`;
	}

	keys(prefix = ""): string[] {
		return [...this.objects.keys()].filter((key) => key.startsWith(prefix)).sort();
	}

	headersOf(key: string): object {
		const { "x-amz-meta-skein-write": _, ...headers } = this.objects.get(key)!.headers;
		return headers;
	}

	respond(request: IncomingMessage, body: Buffer, response: ServerResponse): unknown {
		const { pathname, searchParams: query } = new URL(request.url!, "http://127.0.0.1");
		const key = decodeURIComponent(pathname).split("/").slice(3).join("/");
		const status = this.refuse(request);
		if (typeof status === "string") return response.end(status);
		if (status !== undefined) return response.writeHead(status).end();
		if (query.has("list-type")) return response.end(this.#list(query.get("prefix")!, query.get("delimiter") ?? "\0"));
		if (request.method === "GET" || request.method === "HEAD") return this.#read(key, request, response);
		const { headers } = request;
		const source = this.objects.get(decodeURIComponent(String(headers["x-amz-copy-source"])).replace(/^\/\w+\//, ""));
		let etag = '"part"';
		if (request.method === "DELETE") this.objects.delete(query.has("uploadId") ? "" : key);
		else if (query.has("uploads")) this.#upload = { headers, parts: [] };
		else if (query.has("partNumber"))
			this.#upload.parts[Number(query.get("partNumber")) - 1] = source
				? Buffer.from(`${headers["x-amz-copy-source-range"]} `)
				: body;
		else if (query.has("uploadId")) etag = this.put(key, Buffer.concat(this.#upload.parts), this.#upload.headers);
		else
			etag = this.put(
				key,
				source?.body ?? body,
				source && !headers["x-amz-metadata-directive"] ? source.headers : headers,
			);
		return response.writeHead(200, { etag }).end(`<UploadId>1</UploadId><ETag>${etag}</ETag>`);
	}

	#read(key: string, request: IncomingMessage, response: ServerResponse): unknown {
		if (!this.objects.has(key)) return response.writeHead(404).end("<Error><Code>NoSuchKey</Code></Error>");
		const { body, headers, etag } = this.objects.get(key)!;
		const size = this.sizes.get(key) ?? body.length;
		const [from, to] = request.headers.range?.match(/\d+/g)?.map(Number) ?? [];
		if (from === undefined) return response.writeHead(200, { ...headers, etag, "content-length": size }).end(body);
		if (size === 0) return response.writeHead(416).end();
		const part = body.subarray(from, to! + 1);
		const range = { "content-length": part.length, "content-range": `bytes ${from}-${from + part.length - 1}/${size}` };
		return response.writeHead(206, { ...headers, ...range, etag }).end(part);
	}

	#list(prefix: string, delimiter: string): string {
		const entries = this.keys(prefix).map((key) => {
			const end = key.indexOf(delimiter, prefix.length);
			if (end >= 0) return `<CommonPrefixes><Prefix>${key.slice(0, end + 1)}</Prefix></CommonPrefixes>`;
			const { body, etag } = this.objects.get(key)!;
			return `<Contents><Key>${key}</Key><Size>${this.sizes.get(key) ?? body.length}</Size><ETag>${etag}</ETag></Contents>`;
		});
		return `<ListBucketResult>${[...new Set(entries)].join("")}</ListBucketResult>`;
	}
}
