/** Detects real I/O in explored code. Simulated time waits for it, and a failed run reports it, because it is non-deterministic. */
import { createHook } from "node:async_hooks";
import { onComputation, type PoolJobs, realClock } from "@skein/kernel";
import { Machine } from "../machine.js";

/** The names of I/O requests in `process.getActiveResourcesInfo()`. `CloseReq` closes a `FileHandle`. Async hooks have other names. */
const IO_REQUESTS = new Set([
	"FSReqCallback",
	"FSReqPromise",
	"CloseReq",
	"GetAddrInfoReqWrap",
	"GetNameInfoReqWrap",
	"ConnectWrap",
]);
const DESCRIPTIONS: Readonly<Record<string, string>> = {
	FSREQCALLBACK: "uses a file",
	FSREQPROMISE: "uses a file",
	GETADDRINFOREQWRAP: "resolves a host name",
	GETNAMEINFOREQWRAP: "resolves an address",
	TCPCONNECTWRAP: "opens a connection",
	PIPECONNECTWRAP: "opens a connection",
	PROCESSWRAP: "starts a program",
	WORKER: "starts a thread",
	Timeout: "waits in real time",
};
/** An open connection holds up simulated time for at most this long. */
const MAX_HOLD_MS = 10_000;

/** Returns a function that says whether I/O is in flight that explored code may wait for. */
export function createRealWorkWatch(poolJobs: PoolJobs): () => boolean {
	const socketsIn = (kinds: readonly string[]): number => kinds.filter((kind) => kind === "TCPSocketWrap").length;
	/** Open connections that nobody waits for. */
	let idleSockets = socketsIn(process.getActiveResourcesInfo());
	let since: number | undefined;
	return () => {
		const kinds = process.getActiveResourcesInfo();
		const sockets = socketsIn(kinds);
		idleSockets = Math.min(idleSockets, sockets);
		if (sockets === idleSockets && !poolJobs.isBusy && !kinds.some((kind) => IO_REQUESTS.has(kind))) {
			since = undefined;
			return false;
		}
		since ??= realClock.now();
		if (realClock.now() - since < MAX_HOLD_MS) return true;
		idleSockets = sockets;
		return false;
	};
}

/** Collects what code of simulated machines does in real time, and where, until `stop` is called. */
export function recordRealWork(): { readonly found: ReadonlySet<string>; readonly stop: () => void } {
	const found = new Set<string>();
	const record = (what: string): void => {
		const location = Machine.here() && locationOf(new Error().stack ?? "");
		if (location !== undefined) found.add(`${what} in ${location}`);
	};
	const hook = createHook({
		init(_, type, _trigger, resource) {
			const what = DESCRIPTIONS[type];
			if (what !== undefined) record(what);
			else onComputation(type, resource, () => record(`waits for ${type === "ZLIB" ? "zlib" : "crypto"}`));
		},
	}).enable();
	const { fetch } = globalThis;
	globalThis.fetch = (...args) => {
		record("calls fetch");
		return fetch(...args);
	};
	return {
		found,
		stop() {
			hook.disable();
			globalThis.fetch = fetch;
		},
	};
}

/** The first stack frame that is neither in Node nor in an installed package. Undefined if there is none. */
function locationOf(stack: string): string | undefined {
	const line = stack
		.split("\n")
		.slice(1)
		.find((frame) => /[/\\]/.test(frame) && !/node:|node_modules|[/\\]simulator[/\\]/.test(frame));
	return line === undefined ? undefined : /([^/\\]+:\d+):\d+\)?$/.exec(line)?.[1];
}
