/** A gateway under `/api` of a real server, with fake actors and runs. */
import { once } from "node:events";
import { createServer, type IncomingMessage, request } from "node:http";
import type { AddressInfo } from "node:net";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import type { ManifestFunction } from "@skein/macros/types";
import type { SkeinConfig } from "@skein/runtime";
import { resolveConfig } from "@skein/runtime/config";
import { onTestFinished, vi } from "vitest";
import type { ActorListener, Backend } from "../src/backend.js";
import { Clients } from "../src/clients.js";
import { embedGateway } from "../src/http/embed-gateway.js";

export const ROOM = "/api/actors/app/Room";

const METHODS = ["say", "clear", "visit"].map((name) => ({
	id: `app/Room#${name}`,
	parameters: { names: ["key"] },
	documentation: "",
	type: "",
	types: { parameters: "[string | bigint]", result: name === "visit" ? "AsyncGenerator<string>" : "unknown" },
})) as unknown as ManifestFunction[];

function fakeBackend() {
	const listeners = new Set<ActorListener>();
	const call = vi.fn(async (key: string, args: unknown, identity: unknown) => ({ key, args, identity }));
	/** It yields nothing, and throws when it is aborted. */
	const stream = vi.fn(() => {
		const items = new PassThrough();
		return Object.assign(items, { abort: () => items.destroy() });
	});
	const stored = { generation: 7, isOpen: false };
	const signal = vi.fn();
	const backend = {
		actors: {
			open: ({ key }: { key: string }) => ({
				call: (_: string, args: unknown, client: { identity: unknown }) => call(key, args, client.identity),
				stream,
			}),
			listen(listener: ActorListener) {
				listeners.add(listener);
				const ready = Promise.resolve().then(() => listener.onBatch({ events: [], missed: 0, position: "p0" }));
				return { ready, close: () => listeners.delete(listener) };
			},
		},
		runs: {
			signal,
			hasLink: async () => true,
			functionOf: async (run: string) => ({
				id: "stored",
				function: `app/${run}`,
				key: "17",
				generation: stored.generation,
			}),
			async *stream(_: string, offset: number, signal: AbortSignal, generation: number) {
				yield { offset, value: generation };
				if (stored.isOpen) await once(signal, "abort");
				return generation === stored.generation ? "completed" : "other";
			},
			// A run of a transaction has another id in the store than in its handle.
			state: async (id: string) => id === "stored" && "packed",
		},
	} as unknown as Backend;
	return { backend, listeners, call, stream, stored, signal };
}

/** @param before the program's middleware */
export async function fakeGateway(
	written: SkeinConfig["gateway"] = {},
	before?: (request: IncomingMessage) => unknown,
	{ onlyHttp = false, prefix = "/api" } = {},
) {
	const settings = resolveConfig({ gateway: { actors: { "app/Room": ["say"] }, ...written } }, "test").gateway!;
	const program = { known: [], types: Promise.resolve([]), methodTypes: Promise.resolve(METHODS) };
	const { backend, ...fakes } = fakeBackend();
	const clients = new Clients({ ...program, settings, onlyLoopback: !onlyHttp, onlyHttp, runtime: undefined as never });
	const gateway = embedGateway({ clients, settings, backend, prefix });
	const server = createServer(async (incoming, response) => {
		await before?.(incoming);
		gateway.middleware(incoming, response, () => response.end('"of the program"'));
	}).on("upgrade", gateway.upgrade);
	onTestFinished(() => server.close().closeAllConnections());
	await once(server.listen(0, "127.0.0.1"), "listening");
	const { port } = server.address() as AddressInfo;
	const open = async (path: string, headers = {}, body?: string): Promise<IncomingMessage> => {
		const method = body === undefined ? "GET" : "POST";
		return (await once(request({ host: "127.0.0.1", port, path, headers, method }).end(body), "response"))[0];
	};
	const ask = async (...args: Parameters<typeof open>) => {
		const response = await open(...args);
		return { status: response.statusCode, body: JSON.parse(await text(response)) };
	};
	const say = (headers = {}, key = "lobby", body = '["hi"]') => ask(`${ROOM}/${key}/say`, headers, body);
	return { ...fakes, gateway, server, port, open, ask, say };
}

export const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
