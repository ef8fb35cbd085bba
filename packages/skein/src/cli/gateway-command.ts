/** `skein gateway` offers the exposed functions and actors to clients that are not nodes, until SIGINT or SIGTERM. */
import "../internal/services.js";
import "../internal/control.js";
import { Socket } from "node:net";
import type * as Grpc from "@grpc/grpc-js";
import { KeepAlive, parseDuration, SkeinError, wait } from "@skein/kernel";
import { type HttpAddress, parseHttpAddress } from "@skein/kernel/http";
import { outliveOutput } from "@skein/pool/thread";
import { Runtime } from "@skein/runtime";
import {
	configFromFlags,
	type GatewaySettings,
	loadConfig,
	mergeConfig,
	type ResolvedConfig,
} from "@skein/runtime/config";
import { awaitInGrace } from "@skein/runtime/seam";
import { gatewayBackend } from "../internal/gateway-backend.js";
import { offerEntries, warnOfProgramReads } from "./offer-entries.js";
import { configFlags, parseFlags, UsageError, wholeNumber } from "./parse-flags.js";
import { respondOnOwnPipe } from "./respond-on-own-pipe.js";
import { exitIfUnread } from "./standard-output.js";
import { watchLosses } from "./stop-losses.js";
import { hasTerminal, stopRequested } from "./stop-requested.js";
import { print, printError } from "./terminal.js";

const FLAGS = {
	...configFlags("entry", "expose", "expose-actor", "expose-runs", "serve", "transport", "seed", "threads", "insecure"),
	http: { type: "string", help: "address for HTTP; default 127.0.0.1:8080" },
	grpc: { type: "string", help: "address for gRPC, such as 127.0.0.1:8081; default: off" },
	mcp: {
		type: "boolean",
		help: "serve MCP to one agent over standard input and output; HTTP is then off unless --http is given",
	},
	"answers-to": { type: "string", help: "file descriptor for the responses of --mcp; default 1" },
	"requests-from": {
		type: "string",
		help: "file descriptor of a pipe with the requests, with --answers-to; default 0",
	},
	grace: { type: "string", help: "grace period for running calls at shutdown; default 10s" },
} as const;

/** The grace period for the aborted calls of an agent that has left. */
const CLEANUP_MS = 1_000;

export async function gatewayCommand(args: string[]): Promise<number> {
	const { flags } = parseFlags(args, FLAGS, "usage: skein gateway --entry ./jobs.ts [options]");
	if (flags.mcp === true && flags["answers-to"] === undefined) return respondOnOwnPipe(["gateway", ...args]);
	const graceMs = parseDuration((flags.grace as string | undefined) ?? "10s", "--grace");
	outliveOutput();
	await import("@skein/macros/register");
	const stop = stopRequested();
	const alive = new KeepAlive();
	// The gateway has its defaults, whatever the configuration says.
	const requested = mergeConfig({ gateway: {} }, configFromFlags(flags));
	const config = await loadConfig({ file: flags.config as string | undefined, flags: requested });
	// The log service reopens its file on SIGHUP only if that signal has a listener.
	if (config.log?.file !== undefined && flags.mcp !== true && !hasTerminal()) process.on("SIGHUP", () => undefined);
	const http = (flags.http as string | undefined) ?? (flags.mcp === true ? undefined : "127.0.0.1:8080");
	const httpAddress = http === undefined ? undefined : addressOf("--http", http, config);
	const rpcAddress = flags.grpc === undefined ? undefined : addressOf("--grpc", flags.grpc as string, config);
	const { files, functions } = offerEntries(config.entry);
	warnOfProgramReads(config.node.name, { files, functions });
	const { Clients, closeAgentOutput, openAgentOutput, readProgram, Sessions, serveAgent, serveGrpc, serveHttp } =
		await import("@skein/gateway");
	const responseFd = wholeNumber(flags["answers-to"], "answers-to");
	const requests = wholeNumber(flags["requests-from"], "requests-from");
	const output = responseFd === undefined ? undefined : openAgentOutput(responseFd);
	const settings = config.gateway!;
	if (httpAddress?.isOwn === false) requireAuthentication(settings, httpAddress);
	const program = readProgram({ files, functions }, settings, (message) => printError(`skein: ${message}`));
	// The nodes of Python processes are in this process, and dial this one.
	const listen = config.listen ?? (settings.serve.length > 0 ? "memory://" : undefined);
	const runtime = new Runtime({ ...config, listen, program: files });
	const clients = new Clients({ ...program, runtime, settings });
	const backend = gatewayBackend(runtime);
	const offered = clients.unrestricted.functions;
	const input = output && (requests === undefined ? process.stdin : new Socket({ fd: requests, writable: false }));
	let isWhole = true;
	let hasLosses: boolean;
	try {
		const agent =
			input &&
			output &&
			serveAgent(
				{ client: clients.unrestricted, sessions: new Sessions(clients, backend, settings) },
				{ input, output },
			);
		const server = httpAddress === undefined ? undefined : await serveHttp({ clients, backend, settings }, httpAddress);
		const rpc =
			rpcAddress === undefined
				? undefined
				: await serveGrpc({
						grpc: await importGrpc(),
						clients,
						runtime,
						config,
						settings,
						objects: await import("@skein/objects"),
						listenAt: rpcAddress,
					});
		if (rpc !== undefined) print(`gRPC at ${rpc.address}`);
		const summary = summaryOf(offered.ids, program.known, Object.keys(settings.actors));
		print(`${summary} ${server === undefined ? "for an agent" : `at ${server.origin}`}`);
		await runtime.ready;
		process.send?.({ ready: server?.origin, grpc: rpc?.address, node: runtime.address });
		alive.hold();
		const cause = await Promise.race([stop, ...(agent === undefined ? [] : [agent])]);
		const reportLosses = watchLosses(runtime, config.node.name, printError);
		const areAllAborted = cause === "aborted" && server === undefined && rpc === undefined;
		const grace = cause === "disconnect" ? 0 : areAllAborted ? Math.min(graceMs, CLEANUP_MS) : graceMs;
		const closed = Promise.all([server?.close(grace), rpc?.close(grace)]);
		awaitInGrace(runtime, closed);
		// A node that shuts down activates no actors, which the accepted calls may still need.
		const spentMs = Object.keys(settings.actors).length > 0 ? await waitUpTo(runtime, closed, grace / 2) : 0;
		await Promise.all([closed, runtime.shutdown({ grace: grace - spentMs })]);
		hasLosses = reportLosses();
	} finally {
		// An agent that is still connected would keep the process alive.
		input?.destroy();
		process.channel?.unref();
		alive.close();
		await runtime.shutdown();
		if (output !== undefined) isWhole = await closeAgentOutput(output);
	}
	if (output !== undefined) exitIfUnread([process.stdout, process.stderr]);
	return isWhole && !hasLosses ? 0 : 1;
}

/** Resolves with the milliseconds that it has waited. */
async function waitUpTo({ clock }: Runtime, work: Promise<unknown>, maxMs: number): Promise<number> {
	const start = clock.now();
	await Promise.race([work, wait(clock, maxMs)]);
	return Math.floor(Math.min(clock.now() - start, maxMs));
}

/** gRPC needs a library that not every program has. @throws UsageError */
async function importGrpc(): Promise<typeof Grpc> {
	try {
		return await import("@grpc/grpc-js");
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw cause;
		throw new UsageError("--grpc needs a library that is not installed: `npm install @grpc/grpc-js@1`", { cause });
	}
}

function summaryOf(offered: readonly string[], known: readonly string[], actors: readonly string[]): string {
	if (actors.length > 0) return `${offered.length} of ${known.length} functions and the actors ${actors.join(", ")}`;
	if (known.length === 0) return "no functions, because no --entry names a module that has any,";
	if (offered.length > 0) return `${offered.length} of ${known.length} functions`;
	const example = `${known[0]!.slice(0, known[0]!.lastIndexOf("/"))}/*`;
	return `none of ${known.length} functions, because none is exposed (gateway: { expose: ["${example}"] } in the configuration),`;
}

/** @throws SKEIN_TRANSPORT_INSECURE */
function requireAuthentication({ actors, runs, authorize, keys }: GatewaySettings, { written }: HttpAddress): void {
	if (authorize !== undefined || keys !== undefined || Object.keys(actors).length + runs.length === 0) return;
	throw new SkeinError(
		"SKEIN_TRANSPORT_INSECURE",
		`--http is ${written}, but actors and runs are served only on loopback unless gateway.authorize or gateway.keys is set; \`authorize: () => true\` admits everybody`,
	);
}

/** @throws SKEIN_CONFIG_INVALID, SKEIN_TRANSPORT_INSECURE */
function addressOf(flag: string, address: string, { insecure }: ResolvedConfig): HttpAddress {
	const parsed = parseHttpAddress(flag, address);
	if (parsed.isOwn || insecure) return parsed;
	throw new SkeinError(
		"SKEIN_TRANSPORT_INSECURE",
		`${flag} is ${address}, so anyone who can reach this machine could call the exposed functions; use 127.0.0.1:${parsed.port} behind a proxy that does authentication and TLS, which the gateway does not, or pass --insecure`,
	);
}
