// Tests what only web servers do. All of them listen on this machine's loopback address.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { brotliCompressSync, constants, deflateRawSync, deflateSync, gzipSync } from "node:zlib";
import { noTimeout } from "@skein/testkit";
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { transientOf } from "../src/file-error.js";
import { openFile } from "../src/open-file.js";
import { fileOnServer, WebSource } from "../src/source/web-source.js";
import { startWebServer } from "./web-server.js";

const folder = mkdtempSync(join(tmpdir(), "skein-web-"));
const bytes = randomBytes(700_000);
writeFileSync(join(folder, "data"), bytes);
afterAll(() => rmSync(folder, { recursive: true }));

// This loads `fetch`, and with it the default dispatcher.
new Headers();
const DISPATCHER = Symbol.for("undici.globalDispatcher.2");
const agent = Reflect.get(globalThis, DISPATCHER);
const configureFetch = () => Reflect.set(globalThis, DISPATCHER, new agent.constructor({ connect: { ca: [] } }));
afterEach(() => void Reflect.set(globalThis, DISPATCHER, agent));

it("a mock of fetch gets the requests", async () => {
	await using server = await startWebServer(folder, { ranges: true });
	using _ = vi.spyOn(globalThis, "fetch").mockResolvedValue(new Response("mock"));
	await using file = await openFile(`${server.url}data`);
	expect([file.size, server.asked]).toEqual([4, []]);
});

it("a connection reset does not end a download of unknown length, but causes an error that is retried", async () => {
	let socket: Socket | undefined;
	await using server = await startWebServer(folder, {
		ranges: false,
		answer(request) {
			socket = request.socket;
			socket.write("HTTP/1.0 200 OK\r\n\r\nthe first half");
			return true;
		},
	});
	const source = new WebSource(fileOnServer(server.url), { maxBytes: 100 });
	const result = await source.stat("", { ...noTimeout, heard: () => socket?.resetAndDestroy() }).catch(transientOf);
	expect(result).toMatchObject({ retryIn: 0 });
});

describe.each(["fetch", "node:http"])("with %s", (way) => {
	beforeEach(() => void (way === "fetch" && configureFetch()));

	it("fetch is used only if the program has configured it", async () => {
		await using server = await startWebServer(folder, { ranges: true });
		using dispatch = vi.spyOn(Object.getPrototypeOf(agent), "dispatch");
		await (await openFile(`${server.url}data`)).close();
		expect(dispatch).toHaveBeenCalledTimes(way === "fetch" ? 1 : 0);
	});

	it("a server with ranges is asked for what is read alone", async () => {
		await using server = await startWebServer(folder, { ranges: true });
		await using file = await openFile(`${server.url}data`, { block: "64Ki" });
		expect(Buffer.compare(await file.read(200_000, 10), bytes.subarray(200_000, 200_010))).toBe(0);
		expect(server.asked).toEqual(["/data bytes=0-0", "/data bytes=196608-262143"]);
	});

	it("a server without ranges is read once", async () => {
		await using server = await startWebServer(folder, { ranges: false });
		await using file = await openFile(`${server.url}data`, { block: "64Ki" });
		const pieces: Uint8Array[] = [];
		for await (const piece of file.stream()) pieces.push(piece);
		expect(Buffer.compare(Buffer.concat(pieces), bytes)).toBe(0);
		expect(server.asked).toEqual(["/data bytes=0-0"]);
	});

	it("a file that must be read as a whole is refused when it has more bytes than the limit", async () => {
		await using server = await startWebServer(folder, { ranges: false });
		await expect(openFile(`${server.url}data`, { limit: "600k" })).rejects.toMatchObject({ code: "SKEIN_FILES_LIMIT" });
	});

	it.each([
		[{}, 10 * 2 ** 30],
		[{ cache: join(folder, "cache") }, 10 * 2 ** 30],
		[{ cache: join(folder, "cache"), limit: "20Gi" }, 20 * 2 ** 30],
		[{ cache: join(folder, "cache"), limit: "1Mi" }, 2 ** 28],
	])("with %o, a download is refused at once if it announces more than %i bytes", async (options, maxBytes) => {
		const server = createServer((_, response) => response.writeHead(200, { "content-length": 2 ** 40 }).end());
		await once(server.listen(0, "127.0.0.1"), "listening");
		onTestFinished(() => void server.close());
		const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/data`;
		await expect(openFile(url, { ...options, timeout: "1s" })).rejects.toThrow(`has more than ${maxBytes} bytes`);
	});

	it("after a broken connection only the rest is requested", async () => {
		const ranges: (string | undefined)[] = [];
		/** Each response has at most 40 bytes, and then the connection ends. */
		const ask = async ({ range }: Readonly<Record<string, string>>): Promise<Response> => {
			ranges.push(range);
			const [from = 0, to = 0] = (range?.match(/\d+/g) ?? []).map(Number);
			const pieces = [bytes.subarray(from, Math.min(from + 40, to + 1))];
			const pull = (body: ReadableStreamDefaultController<Uint8Array>): void => {
				const piece = pieces.pop();
				if (piece !== undefined) body.enqueue(piece);
				else if (from + 40 > to) body.close();
				else body.error(new TypeError("terminated"));
			};
			const headers = { etag: '"x"', "content-range": `bytes ${from}-${to}/700000` };
			return new Response(new ReadableStream({ pull }, { highWaterMark: 0 }), { status: 206, headers });
		};
		const source = new WebSource({ url: "http://played/", request: ask }, { maxBytes: 0 });
		const { version } = await source.stat("", noTimeout);
		const read = (length: number) => source.read("", { version, offset: 100, length }, noTimeout);
		expect(Buffer.compare(await read(100), bytes.subarray(100, 200))).toBe(0);
		expect(ranges.slice(1)).toEqual(["bytes=100-199", "bytes=140-199", "bytes=180-199"]);
		expect(Buffer.compare(await read(1_000), bytes.subarray(100, 1_100))).toBe(0);
	});

	it("a server that ends each response before its first byte causes an EIO that is retried", async () => {
		await using server = await startWebServer(folder, {
			ranges: true,
			answer({ headers }, response) {
				const length = headers.range === "bytes=0-0" ? 1 : 65_536;
				const place = `bytes 0-${length - 1}/${bytes.length}`;
				response.writeHead(206, { "content-range": place, etag: '"x"', "content-length": length });
				if (length === 1) response.end("x");
				else {
					response.flushHeaders();
					setImmediate(() => response.destroy());
				}
				return true;
			},
		});
		const source = new WebSource(fileOnServer(`${server.url}data`), { maxBytes: 0 });
		const { version } = await source.stat("", noTimeout);
		const read = source.read("", { version, offset: 0, length: 65_536 }, noTimeout);
		await expect(read).rejects.toMatchObject({ code: "SKEIN_FILES_SOURCE", details: { errno: "EIO", retryIn: 0 } });
	});

	it("a user and a password in the address are sent, and appear in no error", async () => {
		const seen: (string | undefined)[] = [];
		await using server = await startWebServer(folder, {
			ranges: true,
			answer(request, response) {
				seen.push(request.headers.authorization);
				response.writeHead(403).end();
				return true;
			},
		});
		const opening = openFile(`${server.url.replace("//", "//ann:pass%20word@")}data`);
		await expect(opening).rejects.toMatchObject({
			code: "SKEIN_FILES_DENIED",
			message: expect.not.stringContaining("pass"),
		});
		expect(seen).toEqual([`Basic ${Buffer.from("ann:pass word").toString("base64")}`]);
	});

	it("a server that sends nothing lets the opening fail with ETIMEDOUT", async () => {
		await using server = await startWebServer(folder, { ranges: true, answer: () => true });
		await expect(openFile(`${server.url}data`, { timeout: "50ms" })).rejects.toMatchObject({
			code: "SKEIN_FILES_TIMEOUT",
		});
	});

	describe("a file arrives whole from a server that", () => {
		interface Asked {
			readonly from: number;
			readonly to: number;
			/** The first request is 0. */
			readonly count: number;
		}
		type Reply = (asked: Asked) => { status?: number; from?: number; to?: number; whole?: true; headers?: object };
		const serve = (reply: Reply, content: Buffer = bytes) => {
			let count = 0;
			return startWebServer(folder, {
				ranges: true,
				answer({ method, headers: { range } }, response) {
					const [first = 0, last = content.length] = (range?.match(/\d+/g) ?? []).map(Number);
					const asked = { from: first, to: Math.min(last, content.length - 1), count: count++ };
					const {
						from,
						to,
						whole = range === undefined,
						status = whole ? 200 : 206,
						headers,
					} = { ...asked, ...reply(asked) };
					const place = whole ? {} : { "content-range": `bytes ${from}-${to}/${content.length}` };
					// None of these servers knows HEAD.
					response.writeHead(method === "GET" ? status : 405, { etag: '"x"', ...place, ...headers });
					response.end(whole ? content : content.subarray(from, to + 1));
					return true;
				},
			});
		};
		const readAll = async (address: string): Promise<Buffer> => {
			await using file = await openFile(address, { block: "64Ki", limit: "1Mi" });
			return Buffer.from(await file.read(0, file.size));
		};
		const day = (n: number): string => new Date(n * 86_400_000).toUTCString();

		it.each<[string, Reply]>([
			["sends all of it for some ranges", ({ count }) => (count % 3 === 1 ? { whole: true } : {})],
			["says 200 for a range", () => ({ status: 200 })],
			["sends shorter ranges", ({ from, to }) => ({ to: Math.min(to, from + 20_000) })],
			[
				"sends longer ranges",
				({ from, to }) => ({ from: Math.max(0, from - 9), to: Math.min(to + 9, bytes.length - 1) }),
			],
			[
				"marks some ETags as weak",
				({ count }) => ({ headers: { etag: count % 2 ? '"x"' : 'W/"x"', "last-modified": day(1) } }),
			],
			["names an encoding that is none", () => ({ headers: { "content-encoding": "utf-8" } })],
		])("%s", async (_, reply) => {
			await using server = await serve(reply);
			expect((await readAll(`${server.url}data`)).equals(bytes)).toBe(true);
			expect(server.asked).toContain("/data bytes=65536-131071");
		});

		it("sends ranges as if they were the file, but not from one that does the reverse", async () => {
			await using slices = await startWebServer(folder, {
				ranges: true,
				answer: ({ headers }, response) => Boolean(response.end(headers.range ? "a" : "all")),
			});
			expect(String(await readAll(`${slices.url}data`))).toBe("all");
			await using server = await serve(({ from, to }) => ({
				whole: true,
				status: 206,
				headers: { "content-range": `bytes ${from}-${to}/${bytes.length}` },
			}));
			await using file = await openFile(`${server.url}data`, { block: "64Ki" });
			await expect(file.read(200_000, 1)).rejects.toThrow("whole file as a range");
		});

		it.each<[string, (plain: Buffer) => Buffer]>([
			["gzip", gzipSync],
			["deflate", deflateSync],
			["Deflate", deflateRawSync],
			["gzip, br", (plain) => brotliCompressSync(gzipSync(plain), { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } })],
		])("has encoded it with %s, and not at all if that is truncated", async (encoding, encode) => {
			const reply = () => ({ headers: { "content-encoding": encoding } });
			await using server = await serve(reply, encode(bytes));
			expect((await readAll(`${server.url}data`)).equals(bytes)).toBe(true);
			await using cut = await serve(reply, encode(bytes).subarray(0, 400_000));
			await expect(readAll(`${cut.url}data`).then(({ length }) => length)).rejects.toThrow("truncated or damaged");
		});

		it("names signed addresses that expire, and only the first server gets the password", async () => {
			const logins: unknown[] = [];
			let [signature, uses] = [0, 0];
			await using signed = await startWebServer(folder, {
				ranges: true,
				answer(request, response) {
					logins.push(request.headers.authorization);
					uses += 1;
					const isValid = request.url === `/data?${signature}` && uses <= 4;
					request.url = "/data";
					return !isValid && response.writeHead(403).end() !== undefined;
				},
			});
			await using first = await startWebServer(folder, {
				ranges: true,
				answer(_, response) {
					[signature, uses] = [signature + 1, 0];
					return response.writeHead(302, { location: `${signed.url}data?${signature}` }).end() !== undefined;
				},
			});
			// With this limit, nothing is read ahead.
			await using file = await openFile(`${first.url.replace("//", "//ann:word@")}data`, {
				block: "64Ki",
				limit: "128Ki",
			});
			expect((await buffer(file.stream())).equals(bytes)).toBe(true);
			expect([first.asked.length, new Set(logins)]).toEqual([3, new Set([undefined])]);
		});

		it.each<[string, Reply]>([
			["keeps a weak ETag", ({ count }) => ({ headers: { etag: 'W/"x"', "last-modified": day(count + 1) } })],
			["sends all of the new one", ({ count }) => (count > 0 ? { whole: true, headers: { etag: '"y"' } } : {})],
		])("has changed it and %s: not at all", async (_, reply) => {
			await using server = await serve(reply);
			await expect(readAll(`${server.url}data`)).rejects.toMatchObject({ code: "SKEIN_FILES_CHANGED" });
		});
	});
});
