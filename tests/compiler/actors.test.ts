// Tests a program that was built. The methods of its actors have contracts and codecs, like functions.
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { runCommand } from "../support/run-command.ts";
import { CLI } from "../support/start-node.ts";
import { COMPILER_OPTIONS } from "../support/user-project.ts";

// Each of these tests starts a compiler or a program with threads.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const BASE = `/** What every place has. */
export class Place<T> {
	/** Gives it back. */
	echo(n: T): T { return n; }
	wrong(): number { return "a text" as never; }
	async *guests(): AsyncGenerator<string> { yield "ann"; yield 5 as never; }
	protected own(): void {}
}
`;
const ROOM = `import { actor, actorOf } from "skein";
import { type Shared, share } from "skein/objects";
import { Place } from "./place.js";

export class Room extends Place<number> {
	readonly lines: string[] = [];
	async say(line: { user: string; text?: string }): Promise<number> { return this.lines.push(line.user); }
	async *read(from: number): AsyncGenerator<string> { yield* from < 0 ? misuse() : this.lines.slice(from); }
	lie(): number { return "a text" as never; }
	async shares(): Promise<{ numbers: Shared<number[]> }> { return { numbers: await share([7]) }; }
	private hidden(): void {}
}
actor(Room, { idleTimeout: "1m" });
/** These calls stay in the actor's thread. */
async function* misuse(): AsyncGenerator<string> {
	for (const call of [() => lobby().say(5 as never), () => lobby().lie(), () => lobby().echo("a text" as never)])
		yield await (async () => String(await call()))().catch((error: Error) => error.message.split(": expected")[0]!);
}
export const lobby = () => actorOf(Room, "lobby");
`;
const APP = `import { tell } from "skein";
import { lobby } from "./room.js";

const room = lobby();
const wild = room as unknown as Record<string, (...args: unknown[]) => Promise<unknown>>;
const say = (value: unknown): void => console.log(JSON.stringify(value));
const failed = (error: Error): void => say(error.message.split("\\n")[0]);
say(await room.say({ user: "ann", text: "hi" }));
tell(room).say({ user: "bob" });
for await (const line of room.read(0)) say(line);
say(await room.echo((await room.shares()).numbers[0]!));
await (async () => wild.say!({ user: 5 }))().catch(failed);
await wild.lie!().catch(failed);
await wild.hidden!().catch(failed);
await wild.echo!("a text").catch(failed);
await wild.wrong!().catch(failed);
await (async () => { for await (const guest of room.guests()) say(guest); })().catch(failed);
const told = tell(room) as unknown as Record<string, (...args: unknown[]) => void>;
for (const method of ["say", "echo"]) await (async () => told[method]!({ user: 5 }))().catch(failed);
for await (const line of room.read(-1)) say(line);
`;

let folder: string;
const skein = (...args: string[]) => runCommand(process.execPath, [CLI, ...args], { cwd: folder });
const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
beforeAll(() => {
	folder = realpathSync(mkdtempSync(join(tmpdir(), "skein-actors-")));
	for (const name of ["src", "node_modules"]) mkdirSync(join(folder, name));
	write("package.json", JSON.stringify({ name: "my-app", type: "module" }));
	write("tsconfig.json", JSON.stringify({ compilerOptions: COMPILER_OPTIONS, include: ["src"] }));
	write("src/place.ts", BASE);
	write("src/room.ts", ROOM);
	write("src/app.ts", APP);
	symlinkSync(join(ROOT, "node_modules/skein"), join(folder, "node_modules/skein"));
	symlinkSync(join(ROOT, "node_modules/@types"), join(folder, "node_modules/@types"));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const METHODS = ["echo", "guests", "lie", "read", "say", "shares", "wrong"].map((name) => `my-app/Room#${name}`);

it("a built program holds arguments, results and streams of methods against their types", async () => {
	const built = await skein("build");
	expect([built.stderr, built.code]).toEqual(["", 0]);
	const { functions } = JSON.parse(readFileSync(join(folder, "dist/skein.manifest.json"), "utf8"));
	expect(functions.map(({ id }: { id: string }) => id)).toEqual(METHODS);
	const typeOf = (at: number): string[] => [functions[at].type, functions[at].documentation];
	expect(typeOf(4)).toEqual(["(line: { user: string; text?: string }) => Promise<number>", ""]);
	expect(typeOf(0)).toEqual(["(n: number) => number", "Gives it back."]);
	for (const program of [["dist/app.js"], ["--import", "skein/register", "src/app.ts"]]) {
		const { stdout, stderr } = await runCommand(process.execPath, program, { cwd: folder });
		const lines = stdout
			.trimEnd()
			.split("\n")
			.map((line) => JSON.parse(line));
		expect([stderr, lines.slice(0, 4)]).toEqual(["", [1, "ann", "bob", 7]]);
		if (program.length > 1) continue;
		expect(lines.slice(4)).toEqual([
			"my-app/Room#say: argument 1, .user: expected string, got number 5",
			'my-app/Room#lie: result: expected number, got string "a text"',
			'my-app/Room has no public method "hidden"',
			'my-app/Room#echo: argument 1: expected number, got string "a text"',
			'my-app/Room#wrong: result: expected number, got string "a text"',
			"ann",
			"my-app/Room#guests: value 2 of the stream: expected string, got number 5",
			"my-app/Room#say: argument 1, .user: expected string, got number 5",
			"my-app/Room#echo: argument 1: expected number, got object",
			"my-app/Room#say: argument 1",
			"my-app/Room#lie: result",
			"my-app/Room#echo: argument 1",
		]);
	}
});

it("skein.lock has the methods, and reports one that no longer fits its callers", async () => {
	expect((await skein("check", "--accept")).code).toBe(0);
	const lock = readFileSync(join(folder, "skein.lock"), "utf8");
	for (const id of METHODS) expect(lock).toContain(`function ${id}\n`);
	// Release 0.2.0 recorded a shared value like this, and programs that it has built check for it.
	expect(lock).toContain('ValueKind<"skein.object">');
	write("src/room.ts", ROOM.replace("user: string; text?", "user: string; text"));
	const checked = await skein("check");
	expect(checked.code).toBe(1);
	expect(checked.stdout + checked.stderr).toContain("my-app/Room#say");
	expect(checked.stdout + checked.stderr).toContain("no longer compatible with earlier builds");
});
