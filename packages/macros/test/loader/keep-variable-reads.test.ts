import { expect, it } from "vitest";
import { keepVariableReads } from "../../src/loader/keep-variable-reads.js";

it.for([
	["process.env.A = process.env.B;", "globalThis.process.env.A = globalThis.process.env.B;"],
	['f("ä😀", (process)["env"].A);', 'f("ä😀", (globalThis.process)["env"].A);'],
	["export const f = () => process\n.env.A;", "export const f = () => globalThis.process\n.env.A;"],
])("a read of a variable gets the form that Bun does not replace: %j", ([code, expected]) => {
	expect(keepVariableReads(code!)).toBe(expected);
});

it.for([
	'f("process.env.A", job.process.env.A, { process }); // process.env.A',
	"const f = (process) => process.env.A;",
	'import process from "./mock.js"; process.env.A;',
	"export const process = { env: {} }; process.env.A;",
	"{ var process = mock; } process.env.A;",
	"process.env.A +;",
])("other code stays as it is: %j", (code) => {
	expect(keepVariableReads(code)).toBe(code);
});
