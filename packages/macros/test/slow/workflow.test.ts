import { diagnoseProject, projectWorkflows } from "@skein/macros/project";
import { expect, it } from "vitest";
import { typeProject } from "../type-project.ts";

const HEAD = `import { distributed } from "skein";
import { durable, sleep, step, waitFor } from "skein/durable";
`;
const STUBS = {
	"node_modules/skein/durable.d.ts": `
		export declare function step<T>(name: string, body: () => T, options?: object): Promise<Awaited<T>>;
		export declare function sleep(time: string): Promise<void>;
		export declare function waitFor<T = unknown>(name: string, options?: object): Promise<T>;
		export declare function durable(options?: object): { spawnFn(...all: unknown[]): Promise<{ result(): Promise<unknown> }> };
	`,
	"node_modules/skein/sync.d.ts": "export declare function sleep(time: string): Promise<void>;",
};

/** Each body becomes a function of one project, and gets the texts that are marked in it, with their messages. */
async function open(bodies: readonly string[], more: Readonly<Record<string, string>> = {}) {
	const imports = more["src/pay.ts"] === undefined ? "" : 'import { pay } from "./pay.js";\n';
	const functions = bodies.map(
		(body, at) => `export const sell${at} = distributed({ idempotent: true }, async (id: string) => {\n${body}\n});\n`,
	);
	await using project = typeProject({ ...STUBS, "src/app.ts": HEAD + imports + functions.join(""), ...more });
	const { engine, described } = project;
	const risks = diagnoseProject({ engine, described, entries: [] })
		.filter(({ code }) => code === "SKEIN_MACRO_REPLAY")
		.map(({ file, span, message }) => [engine.read(file).slice(span.start, span.end), message] as const);
	return { risks, workflow: projectWorkflows(engine, described)[0]!.workflow };
}

it("a durable function is warned of non-deterministic code, and of work that a wait interrupts", async () => {
	const marked = {
		"Date.now()": "const at = Date.now(); await step('a', () => at);",
		"new Date()": "await step('a', () => 1); return new Date();",
		"Math.random()": "if (Math.random() < 0.5) await step('a', () => 1);",
		"fetch(id)": "const page = await fetch(id); await step('a', () => page.ok);",
		"ids.push(id)": "const ids: string[] = []; await step('a', () => { ids.push(id); }); return ids;",
		"paid = id": "let paid; await step('a', () => { paid = id; }); await step('b', () => paid);",
		"seen.add(id)": "const seen = new Set(); await step('a', () => { seen.add(id); }); return seen;",
		"work()": "await Promise.race([waitFor('a'), work()]);\nasync function work() {}",
		"waitFor('a')": "for (;;) if (await Promise.race([waitFor('a'), sleep('1d')])) return;",
	};
	expect((await open(Object.values(marked))).risks.map(([text]) => text)).toEqual(Object.keys(marked));
	const { risks } = await open(["await pay(id); await step('a', () => 1);"], {
		"src/pay.ts": `import { sleep } from "skein/sync";
			export async function pay(id: string) { await sleep("1s"); return fetch(id); }`,
	});
	expect(risks).toEqual([
		["sleep", expect.stringContaining("import sleep from skein/durable")],
		["fetch(id)", expect.stringMatching(/^sell0: fetch\(\) sends its request again .*; move it into a step/)],
	]);
});

it("a durable function without such things gets no warning", async () => {
	const { risks } = await open([
		`
		const approval = waitFor("approval");
		const now = await step("now", () => Date.now());
		console.log(Date.now());
		let tries = 0;
		const client = { add: () => 1 };
		await step("own", () => { const now = []; now.push(tries++); client.add(); });
		await step("other", () => client.add());
		const ask = () => fetch(id);
		await step("ask", ask);
		for (;;) if (await Promise.race([approval, sleep("1d")])) break;
		const Math = { random: () => 4 };
		const child = await durable({ key: String(Date.now()) }).spawnFn(id);
		await Promise.race([child.result(), step("x", () => fetch(id)).then(() => Date), sleep("1d")]);
		return now + Math.random();
	`,
	]);
	expect(risks).toEqual([]);
});

it("the names of steps and signals are known, also those of called functions, and which come always", async () => {
	const { workflow } = await open([
		`
		const paid = await step("charge", () => 1).catch(() => 0);
		await Promise.all([step("a", () => 1), step("b", () => 2)]);
		if (paid) await step("send", () => 1);
		for (const one of [1, 2]) await step(\`mail \${one}\`, () => one);
		await Promise.race([step("x", () => 1), waitFor("stop")]);
		await rest();
		async function rest() { await step("last", () => 1); }
	`,
	]);
	const shown = workflow.asks.map(
		({ group, name, names, awaitedAt }) => `${group} ${name ?? names.source} ${awaitedAt !== undefined}`,
	);
	expect(shown).toEqual([
		...["step charge true", "step a true", "step b true", "step send false", "step ^mail [^]*$ false"],
		...["step x false", "signal stop false", "step last false"],
	]);
});
