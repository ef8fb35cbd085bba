// The page about errors has each code. `npx vitest run packages/kernel/test/errors.test.ts --update` regenerates it.
import { errorCodes } from "@skein/kernel";
import { expect, it } from "vitest";
import { remedies } from "../src/error-remedies.js";

const HEAD = `# Errors

Each error that Skein reports has a \`code\`, and \`isSkeinError(error, code)\` recognises it. If \`error.retryable\` is true, the same call may succeed later; these are
marked with ↻. \`message\` says what happened, and \`cause\` and \`details\` add context. Errors from your own functions arrive as they were thrown. Compiler
diagnostics are in [DIAGNOSTICS.md](DIAGNOSTICS.md). When a command or a program exits with an error, it prints a link to the entry after \`see\`.
`;

it("docs/ERRORS.md has a cause and a remedy for each code", async () => {
	const entries = Object.entries(remedies).map(([code, remedy]) => {
		const { meaning, retryable } = errorCodes[code as keyof typeof remedies];
		return `### ${code}\n${retryable ? "↻ " : ""}${meaning[0]!.toUpperCase()}${meaning.slice(1)}.\n${remedy}\n`;
	});
	await expect([HEAD, ...entries].join("\n")).toMatchFileSnapshot("../../../docs/ERRORS.md");
});
