/**
 * Lets threads load modules from vite's server, as the program itself does: with the user's plugins, aliases and
 * `import.meta.env`. Threads reach the server through a socket, because a test runner loads modules in another process.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { fileURLToPath, pathToFileURL } from "node:url";
import { fromUrlPath, onProcessEvent, socketEndpoint, splitLines, withSlashes } from "@skein/kernel";
import { nearestPackage, type PackageCache } from "../project/nearest-package.js";

/** The part of vite's server that is used here. Versions before 6 have no environments. */
export interface ViteServer {
	readonly config: { readonly root: string; readonly server?: { readonly hmr?: unknown } };
	readonly watcher: { on(event: "all", listener: (event: string, file: string) => void): unknown };
	readonly environments?: Readonly<Record<string, Environment | undefined>>;
}

interface Environment {
	readonly moduleGraph: { getModulesByFile(file: string): object | undefined; onFileChange(file: string): void };
	readonly hot: {
		readonly api?: { readonly outsideEmitter?: Events };
		send(payload: object): void;
		handleInvoke?(payload: object): Promise<object>;
	};
}

interface Events {
	on(event: "send", listener: (payload: object) => void): unknown;
}

/**
 * The environment of threads. They cannot share that of the program: the first client that asks for an edited module would get it,
 * and the others would be told that they have it.
 */
export const THREADS = "skein";

let directory: string | undefined;
const endpoints: Endpoint[] = [];

/** The socket at which threads reach a server. */
interface Endpoint {
	readonly server: ViteServer;
	readonly path: string;
	environment: Environment;
	/** Each sends a message to a connected thread. */
	readonly threads: Set<(message: object) => void>;
}

/** What vite's module runner asks. */
interface Invocation {
	readonly data: { readonly name: string; readonly data: readonly unknown[] };
}

const RUNTIME = /[\\/]node_modules[\\/](?:skein|@skein)[\\/].*\.[cm]?js$/;

/** What vite's configuration says of a server's modules. */
export interface ServerModules {
	readonly ssr?: { readonly external?: unknown; readonly noExternal?: unknown; readonly resolve?: object };
	readonly environments?: { readonly ssr?: { readonly resolve?: object } };
}

/** Returns what to add to the configuration, so that threads load modules by the rules of the program. */
export function threadEnvironment({ ssr = {}, environments }: ServerModules): object {
	const { external, noExternal, resolve } = ssr;
	const given = Object.entries({ external, noExternal }).filter(([, value]) => value !== undefined);
	const rules = { ...resolve, ...Object.fromEntries(given), ...environments?.ssr?.resolve };
	return { environments: { [THREADS]: { ...environments?.ssr, resolve: rules } } };
}

/**
 * Returns what to add to the URL of a module: `?skein-by=…` names the module that loads it in threads. Undefined if this
 * version of vite cannot serve threads.
 * @param outside the files that Node loads itself. Some configurations have vite load all packages
 */
export function serveModules(server: ViteServer, outside: RegExp = RUNTIME): string | undefined {
	const environment = server.environments?.[THREADS];
	const runner = findRunner([join(server.config.root, "package.json"), import.meta.url]);
	if (environment?.hot.handleInvoke === undefined || runner === undefined) return undefined;
	// Threads keep the URL of a function. So after a restart, which vite does in the same object, the socket must stay the same.
	const isRestarted = (one: Endpoint): boolean =>
		one.environment !== environment && one.server.environments![THREADS] === environment;
	const endpoint = endpoints.find(isRestarted) ?? openEndpoint(server, outside);
	const broadcast = (payload: object): void => {
		for (const send of endpoint.threads) send({ payload });
	};
	endpoint.environment = environment;
	environment.hot.api?.outsideEmitter?.on("send", broadcast);
	if (server.config.server?.hmr === false)
		server.watcher.on("all", (_, file) => reloadFor(withSlashes(file), environment));
	broadcast({ type: "full-reload" });
	const loader = new URL("./vite-thread.js", import.meta.url);
	loader.search = new URLSearchParams({ path: endpoint.path, runner }).toString();
	return `?skein-by=${encodeURIComponent(loader.href)}`;
}

function openEndpoint(server: ViteServer, outside: RegExp): Endpoint {
	directory ??= makeDirectory();
	const path = socketEndpoint(join(directory, `${endpoints.length + 1}.sock`));
	const endpoint: Endpoint = { server, path, environment: server.environments![THREADS]!, threads: new Set() };
	const packages: PackageCache = new Map();
	const respond = (payload: Invocation): object | Promise<object> => {
		const { name, data } = payload.data;
		const file = name === "fetchModule" ? fileOf(String(data[0]), server.config.root) : "";
		if (!outside.test(file)) return endpoint.environment.hot.handleInvoke!(payload);
		const isModule =
			/\.mjs$/.test(file) || (!file.endsWith(".cjs") && nearestPackage(file, packages).type === "module");
		return { result: { externalize: pathToFileURL(file).href, type: isModule ? "module" : "commonjs" } };
	};
	const serve = (socket: Socket): void => {
		const send = (message: object): void => void (socket.writable && socket.write(`${JSON.stringify(message)}\n`));
		endpoint.threads.add(send);
		socket.unref();
		socket.on("close", () => endpoint.threads.delete(send));
		// A thread that is terminated resets its socket, and needs no more responses.
		const lines = Readable.from(splitLines(socket)).on("error", () => undefined);
		lines.on("data", async (line: string) => {
			const { id, payload } = JSON.parse(line) as { id: number; payload: Invocation };
			send({ id, answer: await respond(payload) });
		});
	};
	createServer(serve).listen(path).unref();
	endpoints.push(endpoint);
	return endpoint;
}

/** Without hot module replacement, the server gives the program an edited module, but does not notify threads. */
function reloadFor(file: string, { moduleGraph, hot }: Environment): void {
	if (moduleGraph.getModulesByFile(file) === undefined) return;
	// The server invalidates the module only after its plugins have run, and a thread may request it earlier.
	moduleGraph.onFileChange(file);
	hot.send({ type: "full-reload" });
}

/** A server names files by their paths, also relative to its root. */
function fileOf(url: string, root: string): string {
	const path = url.replace(/\?.*$/s, "");
	if (path.startsWith("file:")) return fileURLToPath(path);
	if (path.startsWith("/@fs/")) return fromUrlPath(path.slice("/@fs".length));
	return path.startsWith("/node_modules/") ? join(root, path) : path;
}

/** Only this user can open the sockets in it. */
function makeDirectory(): string {
	const created = mkdtempSync(join(tmpdir(), "skein-vite-"));
	onProcessEvent("exit", () => rmSync(created, { recursive: true, force: true }));
	return created;
}

/** The URL of the part of vite that runs modules. */
function findRunner(parents: readonly string[]): string | undefined {
	for (const parent of parents) {
		try {
			return pathToFileURL(createRequire(parent).resolve("vite/module-runner")).href;
		} catch {
			// It may be installed for the next one.
		}
	}
	return undefined;
}
