/**
 * The work of the assistant. The result of each step is stored, so whoever runs this again resumes after the last one.
 */
import { distributed, spawnFn } from "skein";
import { currentRun, currentStep, step, waitFor } from "skein/durable";
import { ask, type Message, type ToolCall } from "./model.js";
import { offerOf, order, shops, tools } from "./shops.js";

/** What the person sees: the words of the model as they come, or a question. */
export type News = { readonly text: string } | { readonly id: string; readonly question: string };
const tell = (news: News): Promise<void> => currentRun().write(news);

export const solve = distributed({ idempotent: true }, async (goal: string): Promise<string> => {
	const messages: Message[] = [
		{
			role: "system",
			content: "You buy things for somebody. Compare offers first. Say in the end what you have bought.",
		},
		{ role: "user", content: goal },
	];
	for (let turn = 1; turn <= 20; turn += 1) {
		const think = () => ask(messages, tools, (text) => void tell({ text }));
		const answer = await step(`think ${turn}`, think, { retries: 3, timeout: "2m" });
		messages.push(answer);
		if (answer.tool_calls === undefined) return answer.content;
		for (const [index, call] of answer.tool_calls.entries()) {
			// A model may repeat its ids, so they cannot name steps or orders.
			messages.push({ role: "tool", tool_call_id: call.id, content: await use(`${turn}.${index}`, call) });
		}
	}
	throw new Error("the model has not come to an end after 20 answers");
});

async function use(id: string, { function: { name, arguments: text } }: ToolCall): Promise<string> {
	const { item, shop, count } = parse(text);
	if (name === "find_offers" && typeof item === "string") {
		// Each shop is asked in a thread of its own, here or on another node.
		return step(`find ${id}`, async () =>
			JSON.stringify(await Promise.all(shops.map((one) => spawnFn(offerOf, one, item)))),
		);
	}
	// An error would fail every retry, because the response is stored. The model can correct its call instead.
	if (name !== "buy" || typeof item !== "string" || typeof shop !== "string" || typeof count !== "number")
		return "Invalid call: use one of the tools, with all its arguments as JSON.";
	await tell({ id, question: `Buy ${count} × ${item} at ${shop}?` });
	// This may take days. No thread waits meanwhile.
	if ((await waitFor(`answer ${id}`)) !== true) return "They do not want that.";
	return step(`buy ${id}`, () => order({ id: currentStep().key, item, shop, count }));
}

/** Invalid JSON has no arguments. */
function parse(text: string): Record<string, unknown> {
	try {
		return JSON.parse(text) ?? {};
	} catch {
		return {};
	}
}
