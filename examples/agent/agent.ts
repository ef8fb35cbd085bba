/**
 * An assistant that shops for you: `skein run agent.ts -- buy tea for twenty people`. Kill it whenever you like, and start it
 * again: it goes on where it was, and pays for nothing twice. If it has failed, first run `skein durable retry "<goal>"`.
 *
 * It thinks with a language model at OPENAI_BASE_URL, which is Ollama on this machine if nothing else is set.
 */
import { createInterface } from "node:readline/promises";
import { durable, durableRun } from "skein/durable";
import { type News, solve } from "./solve.js";

const goal = process.argv.slice(2).join(" ") || "Buy tea for twenty people, as cheaply as you can.";
await durable({ key: goal, retries: 5 }).spawnFn(solve, goal);
const run = durableRun(solve, goal);
const person = createInterface({ input: process.stdin, output: process.stdout });

// After a restart, this shows the whole conversation again. A web page would pass the offset that it has reached.
for await (const { value: news } of run.stream<News>()) {
	if (news === undefined) console.log(" [interrupted; the model starts this answer again]");
	else if ("text" in news) process.stdout.write(news.text);
	else if (!(await run.journal()).some(({ name }) => name === `answer ${news.id}`)) {
		const answer = await person.question(`\n${news.question} (yes or no) `);
		await run.signal(`answer ${news.id}`, /^y/i.test(answer.trim()));
	}
}
person.close();
console.log(`\n\n${await run.result()}`);
