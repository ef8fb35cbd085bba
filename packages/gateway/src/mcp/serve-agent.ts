/**
 * Serves one agent over a pair of streams, with one message per line.
 *
 * A1  responses are buffered while the agent does not read. Its requests are still read then, because an agent may write
 *     all of them first.
 * A2  after the input has closed, calls in flight have 8 s to respond. The rest are aborted.
 */
import { isUtf8 } from "node:buffer";
import { createWriteStream, fstatSync } from "node:fs";
import { Socket } from "node:net";
import type { Readable, Writable } from "node:stream";
import { type Clock, platform, realClock, splitLines, untilAborted } from "@skein/kernel";
import type { Client } from "../clients.js";
import type { Sessions } from "../sessions.js";
import { MAX_UNREAD_BYTES, McpServer } from "./mcp-server.js";
import type { OpenMethod } from "./tools.js";

const DRAIN_TIMEOUT_MS = 8_000;
/** How long the agent has to read the last responses once the gateway has stopped. */
const FLUSH_TIMEOUT_MS = 1_000;

export interface AgentStreams {
	readonly input: Readable;
	readonly output: Writable;
}

/** Resolves after the agent has closed either stream: with "answered" if it has got all responses. */
export async function serveAgent(
	{ client, sessions }: { readonly client: Client; readonly sessions: Sessions },
	{ input, output }: AgentStreams,
	clock: Clock = realClock,
): Promise<"answered" | "aborted"> {
	const server = new McpServer(client);
	const ended = new AbortController();
	const notify = (text: string): void => {
		if (output.writableLength < MAX_UNREAD_BYTES) output.write(`${text}\n`);
	};
	const openMethod: OpenMethod = async ({ actor, name }, key) => {
		const grant = await sessions.open({ request: undefined }).actor(actor, key);
		return { fn: grant.method(name), scope: grant.scope };
	};
	const agent = { name: "", signal: ended.signal, headers: undefined, notify, openMethod };
	// `closeAgentOutput` reports the error.
	output.on("error", () => ended.abort());
	const responses = new Set<Promise<void>>();
	const serve = async (): Promise<void> => {
		// Latin-1 preserves the bytes.
		for await (const raw of splitLines(input, "latin1")) {
			const bytes = Buffer.from(raw, "latin1");
			// This also removes a byte order mark.
			const line = bytes.toString().trim();
			if (line === "") continue;
			const responded = server.handle(line, { ...agent, isGarbled: !isUtf8(bytes) }).then(async (response) => {
				if (response !== undefined) await write(output, `${response.text}\n`);
				responses.delete(responded);
			});
			responses.add(responded);
		}
		const allResponses = Promise.all(responses);
		// No call starts before the types are known, which can take longer than the timeout in a large project.
		await Promise.race([allResponses, Promise.allSettled([client.functions.all(), client.actors.ready])]);
		const timer = clock.schedule(DRAIN_TIMEOUT_MS, () => ended.abort());
		await allResponses;
		timer.cancel();
	};
	await Promise.race([serve(), untilAborted(ended.signal)]);
	return ended.signal.aborted ? "aborted" : "answered";
}

/** Opens a file descriptor for responses. A file stream would fail with EAGAIN when a pipe is full (A1). */
export function openAgentOutput(fd: number): Writable {
	// Without `bigint`, the result for a pipe stops `realpathSync` of Node.js from following links.
	const stats = fstatSync(fd, { bigint: true });
	const isPipe = !platform.isWindows && (stats.isFIFO() || stats.isSocket());
	return isPipe ? new Socket({ fd, readable: false }) : createWriteStream("", { fd, autoClose: false });
}

/**
 * Drops what the agent does not read in time, which would keep the process alive. Warns and resolves with false if
 * responses were lost, unless the agent has disconnected.
 */
export async function closeAgentOutput(output: Writable, clock: Clock = realClock): Promise<boolean> {
	let loss: string | undefined;
	if (output.writableLength > 0 && output.writable) {
		const timer = clock.schedule(FLUSH_TIMEOUT_MS, () => {
			loss = "the gateway ends before the agent has read all responses";
			output.destroy();
		});
		await write(output, "");
		timer.cancel();
	}
	const error: NodeJS.ErrnoException | null = output.errored;
	if (error !== null && error.code !== "EPIPE" && error.code !== "ECONNRESET")
		loss ??= `the gateway cannot write its responses: ${error.message}`;
	if (loss !== undefined) process.emitWarning(loss, { type: "SkeinWarning" });
	return loss === undefined;
}

/** Resolves when the text is written, or when the stream has failed, which it reports as an event. */
const write = (output: Writable, text: string): Promise<unknown> => new Promise((done) => output.write(text, done));
