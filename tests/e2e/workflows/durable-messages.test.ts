// Tests that programs and commands say why a run does not continue, and what they could not check.
import { expect, it } from "vitest";
import { COMPILER_OPTIONS, userProject } from "../../support/user-project.js";

const program = (body: string): string => `import { distributed } from "skein";
import { durable, step } from "skein/durable";
export const sell = distributed({ idempotent: true }, () => step("charge", () => new WeakMap()));
const run = await durable().spawnFn(sell);
${body}`;

it("a program that only reads a run's stream is told that the queue is drained", async () => {
	using project = userProject({
		".skein/durable/.keep": "",
		"main.ts": program('process.on("warning", () => process.exit(0));\nfor await (const item of run.stream());'),
	});
	expect((await project.skein("durable", "drain")).code).toBe(0);
	expect((await project.skein("run", "main.ts")).stderr).toMatch(/still waiting for the run .* the queue is drained/);
});

it("the error for a result that cannot be stored names the step, and says that it has run", async () => {
	using project = userProject({
		"main.ts": program("await run.result().catch((error) => console.log(error.code, error.message));"),
	});
	expect((await project.skein("run", "main.ts")).stdout).toMatch(/^SKEIN_CODEC_\w+ the step "charge" has run.*WeakMap/);
});

it("check --durable says that it has found no store", async () => {
	using project = userProject({
		"tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS, include: ["src"] }),
		"src/main.ts": "export {};",
	});
	expect((await project.skein("check", "--durable")).stderr).toMatch(/no stored runs were checked.*durable/);
});
