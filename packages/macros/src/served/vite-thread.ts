/** Loads modules in a worker thread from vite's server, and reloads them when the server says that they changed. */
import { connect } from "node:net";
import { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { splitLines } from "@skein/kernel";

interface Runner {
	import(url: string): Promise<unknown>;
	clearCache(): void;
}
interface RunnerModule {
	readonly ModuleRunner: new (options: object, evaluator: object) => Runner;
	readonly ESModulesEvaluator: new () => object;
}
interface Message {
	readonly id?: number;
	readonly answer?: object;
	readonly payload?: { readonly type?: string };
}

const { searchParams } = new URL(import.meta.url);
const { ModuleRunner, ESModulesEvaluator } = (await import(searchParams.get("runner")!)) as RunnerModule;
const socket = connect(searchParams.get("path")!).unref();
const waiting = new Map<number, (settle: object) => void>();
let lastRequestId = 0;
/** The files that were loaded, and the end of their loading. */
const loaded = new Map<string, Promise<unknown>>();

// An error also closes the socket, which fails the requests.
const lines = Readable.from(splitLines(socket)).on("error", () => undefined);
lines.on("data", (line: string) => {
	const { id, answer, payload } = JSON.parse(line) as Message;
	if (payload !== undefined) {
		if (payload.type === "full-reload" || payload.type === "update") forget();
		return;
	}
	waiting.get(id!)?.(answer!);
	waiting.delete(id!);
});
socket.on("close", () => {
	for (const settle of waiting.values()) settle({ error: { name: "Error", message: "the Vite server has stopped" } });
	waiting.clear();
});

const transport = {
	invoke: (payload: object): Promise<object> =>
		new Promise((resolve) => {
			lastRequestId += 1;
			waiting.set(lastRequestId, resolve);
			if (socket.destroyed) socket.emit("close");
			else socket.write(`${JSON.stringify({ id: lastRequestId, payload })}\n`);
		}),
};
const runner = new ModuleRunner({ transport, hmr: false }, new ESModulesEvaluator());

/** After an edit, each module is reloaded when the next call needs it. */
function forget(): void {
	runner.clearCache();
	loaded.clear();
}

/** Whether the module of a function was loaded since the last edit. */
export const isLoaded = (url: string): boolean => loaded.has(url);

export function load(url: string): Promise<unknown> {
	const loading = loaded.get(url) ?? runner.import(fileURLToPath(url));
	loaded.set(url, loading);
	return loading;
}
