/** Asks a language model at any address that understands OpenAI's chat completions. */
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import type { ReadableStream } from "node:stream/web";
import { currentStep } from "skein/durable";

export interface ToolCall {
	readonly id: string;
	readonly type: "function";
	readonly function: { readonly name: string; readonly arguments: string };
}

export interface Message {
	readonly role: "system" | "user" | "assistant" | "tool";
	readonly content: string;
	readonly tool_calls?: readonly ToolCall[];
	readonly tool_call_id?: string;
}

export interface Tool {
	readonly type: "function";
	readonly function: { readonly name: string; readonly description: string; readonly parameters: object };
}

interface Piece {
	readonly content?: string | null;
	readonly tool_calls?: readonly (Partial<ToolCall> & { readonly index: number })[];
}

/** @param onText gets each new piece of the text */
export async function ask(
	messages: readonly Message[],
	tools: readonly Tool[],
	onText: (text: string) => void,
): Promise<Message> {
	const { OPENAI_BASE_URL = "http://127.0.0.1:11434/v1", OPENAI_API_KEY = "", OPENAI_MODEL = "qwen3" } = process.env;
	const response = await fetch(`${OPENAI_BASE_URL}/chat/completions`, {
		method: "POST",
		signal: currentStep().signal,
		headers: { "content-type": "application/json", authorization: `Bearer ${OPENAI_API_KEY}` },
		body: JSON.stringify({ model: OPENAI_MODEL, messages, tools, stream: true }),
	});
	if (!response.ok) throw new Error(`the model says ${response.status}: ${(await response.text()).slice(0, 300)}`);
	let content = "";
	const calls: ToolCall[] = [];
	for await (const line of createInterface(Readable.fromWeb(response.body as ReadableStream))) {
		if (line === "data: [DONE]") return { role: "assistant", content, ...(calls.length > 0 && { tool_calls: calls }) };
		if (!line.startsWith("data: {")) continue;
		const { choices } = JSON.parse(line.slice("data: ".length)) as {
			choices: { delta: Piece; finish_reason?: string }[];
		};
		const { delta, finish_reason } = choices[0] ?? { delta: {} };
		if (finish_reason === "length" || finish_reason === "content_filter") break;
		if (delta.content) {
			content += delta.content;
			onText(delta.content);
		}
		for (const { index, id, function: part } of delta.tool_calls ?? []) {
			const known = calls[index];
			const args = (known?.function.arguments ?? "") + (part?.arguments ?? "");
			const name = known?.function.name ?? part?.name ?? "";
			calls[index] = { id: known?.id ?? id ?? "", type: "function", function: { name, arguments: args } };
		}
	}
	throw new Error("the response of the model was cut off");
}
