/** A stand-in for a language model. Replace `complete` with a call of yours; examples/agent has one. */
import { setTimeout } from "node:timers/promises";

export async function* complete(question: string): AsyncGenerator<string> {
	const asked = question
		.replace(/@agent\b/gi, "")
		.trim()
		.slice(0, 80);
	const reply = `I am a stand-in, not a language model, so I cannot answer “${asked}”. These words stream from a durable workflow. Kill the server while I write and start it again, and I will still finish.`;
	for (const word of reply.split(/(?<= )/)) {
		await setTimeout(70);
		yield word;
	}
}
