// Tests workflows end to end with examples/agent: steps, a signal, and `kill -9` in between.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { afterAll, beforeAll, expect, it } from "vitest";
import { installedSkein } from "../../support/install-outside.js";

const folder = mkdtempSync(join(tmpdir(), "skein-agent-"));
/** How many messages the model has got with each question. */
const asked: number[] = [];
let server: Server;

/** What a model would say: words in pieces, and calls whose arguments are cut anywhere. */
const ANSWERS: Readonly<Record<number, readonly object[]>> = {
	2: [{ content: "I compare " }, { content: "the shops." }, ...call("c1", "find_offers", { item: "tea" })],
	4: [{ content: null }, ...call("c2", "buy", { item: "tea", shop: "the market", count: 20 })],
};

function call(id: string, name: string, args: object): object[] {
	const text = JSON.stringify(args);
	const first = { index: 0, id, type: "function", function: { name, arguments: text.slice(0, 9) } };
	return [{ tool_calls: [first] }, { tool_calls: [{ index: 0, function: { arguments: text.slice(9) } }] }];
}

async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
	const { messages } = (await json(request)) as { messages: { content: string }[] };
	asked.push(messages.length);
	response.setHeader("content-type", "text/event-stream");
	const last = [{ content: `It is done: ${messages.at(-1)!.content}.` }];
	for (const delta of ANSWERS[messages.length] ?? last) {
		response.write(`data: ${JSON.stringify({ choices: [{ index: 0, delta }] })}\n\n`);
	}
	response.end("data: [DONE]\n\n");
}

beforeAll(async () => {
	server = createServer((request, response) => void respond(request, response)).listen(0, "127.0.0.1");
	await once(server, "listening");
});
afterAll(() => {
	server.close();
	rmSync(folder, { recursive: true, force: true });
});

it("the assistant resumes where it was killed, asks before it buys, and repeats no model call", async () => {
	const env = {
		OPENAI_BASE_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`,
		SKEIN_DURABLE_STORE: `file:${folder}`,
		SKEIN_DURABLE_LEASE: "1s",
	};
	const args = ["run", "examples/agent/agent.ts", "--", "tea", "for", "twenty"];
	const question = "Buy 20 × tea at the market? (yes or no) ";
	const first = await installedSkein(args, {
		env,
		hasInput: true,
		onOutput: (all, child) => void (all.includes(question) && child.kill("SIGKILL")),
	});
	expect(first.stdout).toMatch(/^I compare the shops\./);
	let wasAnswered = false;
	const second = await installedSkein(args, {
		env,
		hasInput: true,
		onOutput(all, child) {
			if (wasAnswered || !all.includes(question)) return;
			wasAnswered = true;
			child.stdin!.write("yes\n");
		},
	});
	expect(second.stderr).toBe("");
	expect(second.stdout.match(/\[order \S+: 20 × tea at the market\]/g)).toHaveLength(1);
	expect(second.stdout).toMatch(/\n\nIt is done: ordered, number \S+\.\n$/);
	expect(asked).toEqual([2, 4, 6]);
});
