// Runs the examples of docs/DURABLE.md that move money.
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { userProject } from "../support/user-project.js";

const guide = readFileSync(new URL("../../docs/DURABLE.md", import.meta.url), "utf8");
const exampleWith = (text: string): string =>
	[...guide.matchAll(/```ts\n(.*?)```/gs)].find(([block]) => block.includes(text))![1]!;

it("the sale is invoiced if it is approved, and refunded if it is declined", async () => {
	using project = userProject({
		"main.ts": `import { distributed } from "skein";
const charge = () => "payment";
const refund = (payment) => "refund of " + payment;
export const writeInvoice = distributed({ idempotent: true }, () => "invoice");
${exampleWith("export const sell")}
for (const approved of [true, false]) {
	const run = await durable().spawnFn(sell, {});
	await run.signal("approval", approved);
	console.log(await run.result());
}`,
	});
	expect((await project.skein("run", "main.ts")).stdout).toBe("invoice\nrefund of payment\n");
});

it("the payment is retried with the same key after a server error, and ends at a declined card", async () => {
	using project = userProject({
		"main.ts": `import { once } from "node:events";
import { createServer } from "node:http";
const keys = [];
const server = createServer((request, response) => {
	response.writeHead(keys.push(request.headers["idempotency-key"]) === 1 ? 500 : 402).end();
});
await once(server.listen(0, "127.0.0.1"), "listening");
const bank = "http://127.0.0.1:" + server.address().port;
server.unref();
process.on("exit", () => console.log(keys.length, new Set(keys).size));
${exampleWith("card declined")}`,
	});
	expect(await project.skein("run", "main.ts")).toMatchObject({
		code: 1,
		stdout: "2 1\n",
		stderr: expect.stringContaining("card declined"),
	});
});
