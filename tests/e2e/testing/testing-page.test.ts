// Tests the examples of docs/TESTING.md in the project of a user. Each test in it must find its mistake, and pass without
// it.
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { RUN_VITEST } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const page = readFileSync(join(ROOT, "docs/TESTING.md"), "utf8");

/** Returns the block of code with this beginning. */
function blockOf(begin: string): string {
	const block = [...page.matchAll(/```ts\n([\s\S]*?)```/g)]
		.map(([, code]) => code!)
		.find((code) => code.startsWith(begin));
	if (block === undefined) throw new Error(`no block of docs/TESTING.md begins with ${begin}`);
	return block;
}

it("finds the bugs of the shop and of its order, and nothing when they are fixed", async () => {
	const shop = blockOf("// shop.ts");
	const order = blockOf("// order.ts");
	const explored = blockOf("// order.test.ts");
	using project = userProject({
		"vitest.config.ts": blockOf("import { defineConfig }"),
		"shop.ts": shop,
		"shop.test.ts": blockOf("// shop.test.ts"),
		"order.ts": order,
		"order.test.ts": explored,
	});
	symlinkSync(join(ROOT, "node_modules/vitest"), join(project.folder, "node_modules/vitest"));
	// vitest transforms all modules of Skein here, because they are not installed. On a busy machine this takes minutes.
	const run = () => project.node(...RUN_VITEST, "--no-color");
	const found = await run();
	expect(found.stdout + found.stderr).toContain("AssertionError: expected [ 'order 0'");
	expect(found.stdout + found.stderr).toContain("AssertionError: expected 2 to be 1");
	expect(found.stdout + found.stderr).toMatch(/SKEIN_TEST_SEED=\S+ npx vitest -t "nobody pays twice"/);
	expect(found.code).toBe(1);
	const [mended] = /(?<=^`)if .*;(?=` fixes it)/m.exec(page)!;
	writeFileSync(join(project.folder, "shop.ts"), shop.replace("bank.push(order);", mended));
	writeFileSync(join(project.folder, "order.ts"), order.replace("bank.charge({})", "bank.charge({ key: order.id })"));
	// All of them take minutes.
	writeFileSync(join(project.folder, "order.test.ts"), explored.replace("2_000", "50"));
	const clean = await run();
	expect(clean.stdout + clean.stderr).toMatch(/Tests +2 passed/);
	expect(clean.code).toBe(0);
}, 600_000);
