// Tests what happens to stored runs when the code changes, or when people decide: new names, other services, one step again.
import { writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

/** Prints the line of `skein durable list` for the key, as soon as it names a problem. */
const TELL = `import { execFile } from "node:child_process";
import { promisify } from "node:util";
export async function tellProblem(key: string, about = ""): Promise<void> {
	for (;;) {
		const { stdout } = await promisify(execFile)(process.execPath, [${JSON.stringify(CLI)}, "durable", "list", "--json"]);
		const run = JSON.parse(stdout).find((one: { key: string }) => one.key === key);
		if (run?.problem?.includes(about)) return console.log(run.problem);
	}
}`;

const program = (body: string): string => `import { existsSync } from "node:fs";
import { distributed } from "skein";
import { durable, durableRun, step, waitFor } from "skein/durable";
import { tellProblem } from "./tell.ts";
${body}
process.exit(0);`;

const sell = (options: string, name: string): string =>
	`export const sell = distributed({ idempotent: true, ${options} }, async () => [await step("${name}", () => 1), await waitFor("go")]);`;

it("a run says that its function or its step has a new name, and goes on with an alias, under its key", async () => {
	using project = userProject({
		"tell.ts": TELL,
		"first.ts": program(`${sell('id: "shop/sell"', "charge")}
const run = await durable({ key: "17" }).spawnFn(sell);
while ((await run.status()) !== "sleeping");
console.log(run.id);`),
		"step.ts": program(`${sell('id: "shop/sell"', "pay")}
await durableRun(process.argv[2]!).signal("go", "yes");
await tellProblem("17");`),
		"other.ts": program(`${sell('id: "shop/offer"', "charge")}
await (await durable({ key: "own" }).spawnFn(sell)).signal("go", "own");
console.log(await (await durable({ key: "own" }).spawnFn(sell)).result());
await tellProblem("17", "no node");`),
		"alias.ts": program(`${sell('id: "shop/offer", aliases: ["shop/sell"]', "charge")}
const run = await durable({ key: "17" }).spawnFn(sell);
console.log(run.id, await run.result());`),
	});
	const id = (await project.skein("run", "first.ts")).stdout.trim();
	expect((await project.skein("run", "step.ts", "--", id)).stdout).toContain(
		'the journal has step "charge", but the function asks for step "pay"',
	);
	expect((await project.skein("durable", "retry", "17")).code).toBe(0);
	expect((await project.skein("run", "other.ts")).stdout).toBe(
		"[ 1, 'own' ]\nno node has the function shop/sell; if it was renamed, add the old id to its aliases\n",
	);
	expect((await project.skein("run", "alias.ts")).stdout).toBe(`${id} [ 1, 'yes' ]\n`);
});

it("one step is tried again, although the function has dealt with its error in a later step", async () => {
	using project = userProject({
		"tell.ts": TELL,
		"main.ts": program(`export const send = distributed({ idempotent: true }, async () => {
	try {
		return await step("send", () => {
			if (!existsSync("stock")) throw new Error("no stock");
			return "sent";
		});
	} catch (error) {
		await step("apologise", () => console.log("sorry"));
		throw error;
	}
});
console.log(await (await durable({ key: "17" }).spawnFn(send)).result().catch(String));`),
	});
	expect((await project.skein("run", "main.ts")).stdout).toBe("sorry\nError: no stock\n");
	expect((await project.skein("durable", "retry", "17", "--step", "send")).code).toBe(0);
	expect((await project.skein("run", "main.ts")).stdout).toBe("Error: no stock\n");
	writeFileSync(`${project.folder}/stock`, "");
	expect((await project.skein("durable", "retry", "17", "--step", "send")).code).toBe(0);
	expect((await project.skein("run", "main.ts")).stdout).toBe("sent\n");
});
