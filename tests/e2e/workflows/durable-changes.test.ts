// Tests what happens to stored runs when the code changes, or when people decide: new names, other services, one step again.
import { writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { CLI } from "../../support/start-node.js";
import { COMPILER_OPTIONS, userProject } from "../../support/user-project.js";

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

it("a run says that its function or its step has a new name, and continues with an alias, under its key", async () => {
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
	const cause = expect.stringContaining('the journal has step "charge", but the function asks for step "pay"');
	expect(await project.skein("run", "step.ts", "--", id)).toMatchObject({ stdout: cause, stderr: cause });
	expect((await project.skein("durable", "retry", "17")).code).toBe(0);
	expect((await project.skein("run", "other.ts")).stdout).toBe(
		"[ 1, 'own' ]\nno node has the function shop/sell; import its module when the program starts, or if it was renamed, add the old id to its aliases\n",
	);
	expect((await project.skein("run", "alias.ts")).stdout).toBe(`${id} [ 1, 'yes' ]\n`);
});

it("check --durable names a changed child, and accepts a patch, `durable.many` and the steps of `currentRun()`", async () => {
	const flows = (child: string, patch: string): string => `import { distributed } from "skein";
import { currentRun, durable, patched, waitFor } from "skein/durable";
export const bill = distributed({ idempotent: true }, () => 1);
export const remind = distributed({ idempotent: true }, () => 2);
export const sell = distributed({ idempotent: true }, async () => {
	await durable().spawnFn(${child});
	await waitFor("go");
});
export const other = distributed({ idempotent: true }, async () => {
	const run = currentRun();
	${patch}
	await run.step("charge", () => Date.now());
	await durable.many([[bill]]);
	await waitFor("go");
});`;
	using project = userProject({
		"tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS, include: ["src"] }),
		"src/flows.ts": flows("bill", ""),
		"src/main.ts": `import { durable } from "skein/durable";
import { other, sell } from "./flows.js";
for (const run of [await durable({ key: "a" }).spawnFn(sell), await durable({ key: "b" }).spawnFn(other)])
	while ((await run.status()) !== "sleeping");`,
	});
	expect((await project.skein("run", "src/main.ts")).code).toBe(0);
	writeFileSync(
		`${project.folder}/src/flows.ts`,
		flows("remind", 'if (await patched("fraud")) await run.step("check", () => 1);'),
	);
	const { stdout, stderr } = await project.skein("check", "--durable");
	expect((stdout + stderr).split("\n").filter((line) => /cannot resume|SKEIN_MACRO_REPLAY/.test(line))).toEqual([
		expect.stringMatching(/sell: a call of \S+bill is in the journal, but the function no longer requests it; .*: a$/),
	]);
});

it("a step that nobody awaits is reported, and the loser of a race is not", async () => {
	using project = userProject({
		"tell.ts": TELL,
		"main.ts": program(`export const races = distributed({ idempotent: true }, () =>
	Promise.race([step("slow", () => new Promise(() => undefined)), step("fast", () => 1)]));
export const forgets = distributed({ idempotent: true }, async () => void step("mail", () => 1));
for (const fn of [races, forgets, races]) await (await durable().spawnFn(fn)).result();`),
	});
	const { stderr } = await project.skein("run", "main.ts");
	expect(stderr.match(/has returned without awaiting the step "\w+"/g)).toEqual([
		'has returned without awaiting the step "mail"',
	]);
});

it("after one step is retried, a sleep does not count as over because the error's path has slept", async () => {
	using project = userProject({
		"tell.ts": TELL,
		"main.ts": program(`import { sleep } from "skein/durable";
export const sell = distributed({ idempotent: true }, async () => {
	try {
		await step("charge", () => { if (!existsSync("bank")) throw new Error("503"); });
	} catch (error) {
		await sleep(1);
		throw error;
	}
	await sleep("3d");
});
const run = await durable({ key: "17" }).spawnFn(sell);
let status;
do status = await run.status(); while (status === "waiting" || status === "running");
console.log(status);`),
	});
	expect((await project.skein("run", "main.ts")).stdout).toBe("failed\n");
	writeFileSync(`${project.folder}/bank`, "");
	await project.skein("durable", "retry", "17", "--step", "charge");
	expect((await project.skein("run", "main.ts")).stdout).toBe("sleeping\n");
});

it("one step is retried, although the function has handled its error in a later step", async () => {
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
	const warned = { code: 0, stderr: expect.stringMatching(/stays recorded.*step "apologise"/) };
	expect(await project.skein("durable", "retry", "17", "--step", "send")).toMatchObject(warned);
	expect((await project.skein("run", "main.ts")).stdout).toBe("Error: no stock\n");
	writeFileSync(`${project.folder}/stock`, "");
	expect(await project.skein("durable", "retry", "17", "--step", "send")).toMatchObject(warned);
	expect((await project.skein("run", "main.ts")).stdout).toBe("sent\n");
});
