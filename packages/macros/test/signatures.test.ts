/** Tests the checks of an entry with functions that have no body, and with code on which a check fails. */
import { transformSource } from "@skein/macros";
import { afterEach, expect, it, vi } from "vitest";
import { createSourceLoader } from "../dist/loader/load-source.js";
import { createProgram, type ProgramFixture } from "./program-fixture.ts";

afterEach(() => void vi.restoreAllMocks());

const HEAD = 'import { distributed } from "skein";\n';
const overloaded = (prefix: string, body: string): string =>
	`${prefix}function configure(n: number): void;\n${prefix}function configure(n: unknown) { ${body} }\n`;

/** The first lines of the warnings that loading `app.ts` prints. */
function load(program: ProgramFixture): string[] {
	const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
	const options = { format: undefined, isForEffect: false, isEntry: true };
	expect(createSourceLoader({ inThread: false })(program.url("app.ts"), options)?.format).toBe("module");
	return warn.mock.calls.map(([text]) => String(text).split("\n")[0]!);
}

it.each(["", "export "])("an entry may call a function that it only declares: %sdeclare function", async (prefix) => {
	const app = `${HEAD}${prefix}declare function gc(): void; gc(); export const f = distributed(() => 1);`;
	await using program = createProgram({ "app.ts": app });
	expect(load(program)).toEqual([]);
});

it.each([
	["export ", "{ configure }"],
	["export default ", "configure"],
])("set-up is followed into the body of an overloaded function: %sfunction", async (prefix, names) => {
	await using program = createProgram({
		"rate.ts": `export let rate: unknown;\n${overloaded(prefix, "rate = n;")}`,
		"jobs.ts": `${HEAD}import { rate } from "./rate.ts"; export const f = distributed(() => rate);`,
		"app.ts": `import "./jobs.ts"; import ${names} from "./rate.ts";\nconfigure(5);`,
	});
	expect(load(program)).toEqual([expect.stringMatching(/app\.ts:2:1: warning SKEIN_MACRO_LEFT_OUT/)]);
});

it("threads skip a call of an overloaded function that the arguments ask for", () => {
	const code = `${overloaded("export ", "migrate(n);")}if (process.argv[2]) configure(1);`;
	const result = transformSource({ code, file: "/lib.ts", packageName: "my-app", isInThread: true });
	expect(result?.code).toContain('if (!globalThis[Symbol.for("skein.thread")]) configure(1);');
});

it("a check that fails gives one warning with the file and the error, and the entry loads", async () => {
	// The checks follow calls by recursion, so this chain overflows their stack.
	const chain = Array.from({ length: 3_000 }, (_, n) => `function f${n}() { f${n + 1}(); }`).join("\n");
	await using program = createProgram({ "app.ts": `${HEAD}export const f = distributed(() => 1);\n${chain}\nf0();` });
	const [warning, ...others] = load(program);
	expect(warning).toContain(`${program.path("app.ts")}: warning: Skein could not check this file`);
	expect(warning).toContain("Maximum call stack size exceeded");
	expect(others).toEqual([]);
});
