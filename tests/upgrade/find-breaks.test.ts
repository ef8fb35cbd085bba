// Plants changes in small declarations, and checks which of them count as breaks.
import { join } from "node:path";
import { expect, it } from "vitest";
import { userProject } from "../support/user-project.js";
import { findBreaks } from "./find-breaks.js";

/** In each declaration, `«a|b»` is `a` in the earlier release and `b` in the later one. */
const BREAKS: Readonly<Record<string, string>> = {
	"export function «gone|other»(): void;": "skein no longer exports gone",
	"export class Handle { #private; «abort(): void;|» }": "Handle.abort is gone",
	"export class Made { «|protected» constructor(); }": "Made is no longer public",
	"export function more(a: string«|, b: string»): void;": "more needs more arguments",
	"export function fewer(a: string«, b?: string|»): void;": "fewer(b) is gone",
	"export function narrow(a: «string ¦ number|string»): void;": "narrow(a) can no longer be number",
	"export function find(): Promise<string«| ¦ undefined»>;": "find() can now be undefined",
	"export function count(): «number|bigint»;": "count() was number, and is bigint",
	"export function state(): { is: 'up' ¦ 'new'« ¦ 'down'|» };": 'state().is can no longer be "down"',
	"interface Hidden { «retries?: number;|» id?: string } export function run(options?: Hidden): void;":
		"Hidden.retries is gone",
	"export function open(options: { path«?|»: string }): void;": "open(options).path is now required",
	"export interface Store { load(): void; «|list(): void;» } export function add(store: Store): void;":
		"Store.list is new and required",
	"export function on(listener: (event: { at«|?»: number }) => void): void;":
		"on(listener)(event).at can now be undefined",
	"export function keep<T«| extends object»>(value: T): T;": "keep<T> was unknown, and is object",
	"export interface Box<T«|, U»> { value: T }": "Box takes other type arguments",
	"export class Cell { «|readonly» value: number }": "Cell.value is now read-only",
	"«export function pick(a: string): void;|» export function pick(a: number): void;":
		"pick(a) was string, and is number",
	"interface Row { «id: string;|» at: number } export const rows: Readonly<Record<string, Partial<Row>>>;":
		"rows[].id is gone",
	"export interface Unused { «name: string;|» id: string }": "Unused.name is gone",
};

const COMPATIBLE = [
	"«|export function added(): void;»",
	"export class Task { #private; next(): Task; «|pause(): void;» } export function watch(task: Task): void;",
	"export function wide(a: string«| ¦ number, b?: string»): void;",
	"export interface Options { timeout?: number«| ¦ string; retries?: number» } export function start(options: Options): void;",
	"export function code(): 'a' ¦ 'b'«| ¦ 'c'»;",
	"interface «Old|Renamed» { at: number; «|by: string» } export function last(): «Old|Renamed»[];",
	"interface Engine { «pool|threads»: number } export function boot(engine: Engine): void;",
	"export function close(): «void|Promise<void>»;",
	"«|export function either(a: number): number;» export function either(a: string): string;",
	"export interface Placer { here(): Placer; «|there(): Placer;» } export function use(placer: Placer): void;",
];

it("each planted break is reported, and no compatible change is", () => {
	const text = [...Object.keys(BREAKS), ...COMPATIBLE, "export {};"].join("\n");
	const release = (side: string): string => text.replace(/«(.*?)\|(.*?)»/g, side).replaceAll("¦", "|");
	using project = userProject({
		"earlier/index.d.ts": release("$1"),
		"earlier/jest.d.ts": "export {};",
		"later/index.d.ts": release("$2"),
	});
	const found = findBreaks(join(project.folder, "earlier"), join(project.folder, "later"), {
		madeBySkein: ["Placer"],
		opaque: ["Engine"],
	});
	expect(found.sort()).toEqual([...Object.values(BREAKS), "the entry skein/jest is gone"].sort());
});
