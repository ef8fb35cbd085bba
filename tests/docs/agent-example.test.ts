// Runs examples/agent with a model that makes mistakes, and a person who does not agree.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "../support/run-command.js";
import { CLI } from "../support/start-node.js";
import { userProject } from "../support/user-project.js";

const AGENT = fileURLToPath(new URL("../../examples/agent/agent.ts", import.meta.url));
const DONE = "data: [DONE]\n\n";
const event = (choice: object): string => `data: ${JSON.stringify({ choices: [choice] })}\n\n`;
/** Some servers give every call the same id. */
const call = (name: string, args: string): string =>
	event({ delta: { tool_calls: [{ index: 0, id: "call_0", function: { name, arguments: args } }] } }) + DONE;
const buy = (item: string): string => call("buy", JSON.stringify({ item, shop: "the market", count: 1 }));

/** After its responses, the model repeats what the tools have returned. */
async function runAgent(responses: string[], answers: string[]) {
	const server = createServer(async (request, response) => {
		const { messages } = (await json(request)) as { messages: { role: string; content: string }[] };
		const results = messages.filter(({ role }) => role === "tool").map(({ content }) => content);
		response.end(responses.shift() ?? event({ delta: { content: ["end", ...results].join("|") } }) + DONE);
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void server.close());
	using project = userProject({});
	let asked = 0;
	return await runCommand(process.execPath, [CLI, "run", AGENT], {
		cwd: project.folder,
		env: { OPENAI_BASE_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, SKEIN_POOL_THREADS: "1" },
		hasInput: true,
		onOutput(all, { stdin }) {
			if (all.split("(yes or no) ").length - 1 > asked) stdin!.write(`${answers[asked++]}\n`);
		},
	});
}

it("the assistant reports invalid calls to the model, and buys only what the person agrees to", async () => {
	const responses = [call("buy", "{"), call("sell", '{"item":"tea"}'), buy("tea"), buy("biscuits")];
	const { code, stdout, stderr } = await runAgent(responses, ["no", "yes"]);
	expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
	expect(stdout).toMatch(/\nend\|Invalid.*\|Invalid.*\|They do not want that\.\|ordered.*\n$/);
	expect(stdout.match(/\[order .*/g)).toEqual([expect.stringContaining("biscuits")]);
});

it("the assistant asks the model again if a response is cut off", async () => {
	const delta = { content: "I have" };
	const { code, stdout } = await runAgent([event({ delta }), event({ delta, finish_reason: "length" }) + DONE], []);
	expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringMatching(/\nend\n$/) });
});
