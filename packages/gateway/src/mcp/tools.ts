/**
 * Describes functions and methods of actors as MCP tools, and calls them. Tool names use only characters that all
 * agents accept, and arguments are named after the function's parameters.
 */
import { errorMessage, SkeinError } from "@skein/kernel";
import { type JsonSchema, jsonSchema } from "@skein/macros/types";
import type { CallContext } from "../call-context.js";
import type { Client } from "../clients.js";
import type { ExposedMethod } from "../exposed-actors.js";
import type { Callable, ExposedFunction, Signature } from "../exposed-functions.js";
import { resultOnce } from "../http/response-cache.js";
import { writeJson } from "../json/write-json.js";
import type { Grant } from "../sessions.js";

export interface Tool {
	readonly fn: ExposedFunction | ExposedMethod;
	/** The tool's entry in `tools/list`. */
	readonly description: {
		readonly name: string;
		readonly title: string;
		readonly description: string;
		readonly inputSchema: JsonSchema;
	};
	/**
	 * Converts named arguments to positional ones. For a method, the first one is the key of the actor.
	 * @throws SKEIN_CONTRACT_VIOLATION
	 */
	toArguments(input: unknown): unknown[];
}

const MAX_NAME_LENGTH = 64;

export function toolsOf(functions: readonly Tool["fn"][]): ReadonlyMap<string, Tool> {
	const tools = new Map<string, Tool>();
	for (const fn of functions) {
		const plain = fn.id.replace(/[^A-Za-z0-9_-]+/g, "_").replace(/^[_-]+/, "");
		const name = uniqueName(plain, tools);
		tools.set(name, toolOf(fn, name));
	}
	return tools;
}

function withActorKey(method: ExposedMethod): Signature {
	const { names, parameters, documentation, actor } = method;
	const key = uniqueName(names.includes("key") ? "actorKey" : "key", new Set(names));
	return {
		...method,
		names: [key, ...names],
		parameters: { ...parameters, items: [{ type: { kind: "string" }, optional: false }, ...parameters.items] },
		documentation: `${documentation}\n\n\`${key}\` selects the instance of ${actor}.`,
	};
}

function toolOf(fn: Tool["fn"], name: string): Tool {
	const { id, names, parameters, documentation, type } = "actor" in fn ? withActorKey(fn) : fn;
	const { items, rest } = parameters;
	const types = [
		...items.map((one) => one.type),
		...(rest === undefined ? [] : [{ kind: "array", item: rest } as const]),
	];
	const declared = types.map((_, at) => nameOf(names[at], at));
	const all = portableNames(declared);
	const properties = all.map((one, at) => [one, jsonSchema(types[at]!, { at: `#/properties/${one}`, isExact: true })]);
	return {
		fn,
		description: {
			name,
			title: id,
			description: `${documentation}\n\n${type}`.trim(),
			inputSchema: {
				type: "object",
				properties: Object.fromEntries(properties),
				required: all.filter((_, at) => at < items.length && !items[at]!.optional),
				additionalProperties: false,
			},
		},
		toArguments(named) {
			const input = named ?? {};
			const unknown = Object.keys(input as object).find((one) => !all.includes(one) && !declared.includes(one));
			if (unknown !== undefined)
				throw new SkeinError(
					"SKEIN_CONTRACT_VIOLATION",
					`${id}: unknown argument "${unknown}"; the arguments are ${all.join(", ")}`,
				);
			const values = new Map(Object.entries(input as object));
			const given = all.map((one, at) => values.get(values.has(one) ? one : declared[at]!));
			const [ordered, others] = [given.slice(0, items.length), given[items.length]];
			if (Array.isArray(others)) return [...ordered, ...others];
			if (others !== undefined && others !== null)
				throw new SkeinError("SKEIN_CONTRACT_VIOLATION", `${id}: the argument "${all.at(-1)}" must be an array`);
			return ordered.slice(0, ordered.findLastIndex((one) => one !== undefined) + 1);
		},
	};
}

/** Some parameters have a destructuring pattern in place of a name. */
const nameOf = (name: string | undefined, at: number): string =>
	name === undefined || !/^[A-Za-z$][\w$]*$/.test(name) ? `argument${at + 1}` : name;

/** Some model APIs reject a whole request if the name of an argument has a `$` or is too long. */
function portableNames(declared: readonly string[]): string[] {
	const taken = new Set(declared);
	return declared.map((one) => {
		const plain = one.replaceAll("$", "_").slice(0, MAX_NAME_LENGTH);
		const name = plain === one ? one : uniqueName(plain, taken);
		taken.add(name);
		return name;
	});
}

function uniqueName(plain: string, taken: Pick<ReadonlySet<string>, "has">): string {
	let name = plain.slice(-MAX_NAME_LENGTH);
	for (let number = 2; taken.has(name); number += 1) name = `${plain}_${number}`.slice(-MAX_NAME_LENGTH);
	return name;
}

/** A longer stream is truncated. */
const MAX_STREAM_VALUES = 1_000;
/** In characters. No agent writes longer arguments. */
const MAX_ARGUMENTS_LENGTH = 1_000_000;

export interface Progress {
	readonly progress: number;
	readonly total?: number;
	readonly message?: string;
}

/** Rejects if the agent may not call the method of the actor with that key, or has reached a limit. */
export type OpenMethod = (method: ExposedMethod, key: string) => Promise<{ fn: Callable; scope: Grant["scope"] }>;

export interface ToolCall {
	readonly client: Client;
	readonly openMethod: OpenMethod;
	readonly context: CallContext;
	/** Aborts when the agent cancels the request or disconnects. */
	readonly signal: AbortSignal;
	/** Undefined if the agent has not asked for progress. */
	readonly onProgress: ((progress: Progress) => void) | undefined;
}

/**
 * Calls a tool, and forwards the task's progress reports or the values of its stream as progress. Resolves with the
 * strings of the result. Rejects with the function's error, or if the arguments are invalid.
 */
export async function callTool(tool: Tool, input: unknown, toolCall: ToolCall): Promise<string[]> {
	const { context, signal, onProgress } = toolCall;
	const { fn, json, scope } = await admit(tool, input, toolCall);
	const args = fn.read(json, MAX_ARGUMENTS_LENGTH);
	const write = (value: unknown): string => (typeof value === "string" ? value : writeJson(value, fn.isPlain));
	signal.throwIfAborted();
	if (fn.result.kind === "stream") {
		const stream = fn.stream(args, context);
		signal.addEventListener("abort", () => stream.abort());
		const texts: string[] = [];
		for await (const value of stream) {
			const message = write(value);
			texts.push(message);
			onProgress?.({ progress: texts.length, message });
			if (texts.length === MAX_STREAM_VALUES)
				return [...texts, `The stream was truncated: these are its first ${MAX_STREAM_VALUES} values.`];
		}
		return texts;
	}
	const call = (): ReturnType<typeof fn.call> => {
		const handle = fn.call(args, context);
		if (onProgress !== undefined)
			forwardProgress(handle.progress, onProgress).catch((error: unknown) => {
				process.emitWarning(`cannot send the progress of ${fn.id}: ${errorMessage(error)}`, "SkeinWarning");
			});
		return handle;
	};
	const { key } = context;
	if (key !== undefined)
		return [
			await resultOnce({ id: fn.id, client: scope(), key, type: "MCP", body: writeJson(args, false), call }, write),
		];
	const handle = call();
	// An abort can get an actor replaced, so no client may cause one.
	if (!("actor" in tool.fn)) signal.addEventListener("abort", () => handle.abort());
	return [write(await handle)];
}

async function admit({ fn, toArguments }: Tool, input: unknown, { client, openMethod }: ToolCall) {
	if (!("actor" in fn)) return { fn, json: toArguments(input), scope: () => client };
	const [key, ...json] = toArguments(input);
	if (typeof key !== "string")
		throw new SkeinError("SKEIN_CONTRACT_VIOLATION", `${fn.id}: the key of the actor must be a string`);
	return { ...(await openMethod(fn, key)), json };
}

/**
 * MCP requires progress to increase. So reports without a number are counted, and those that do not increase it are
 * dropped.
 */
async function forwardProgress(
	reports: AsyncIterable<unknown>,
	onProgress: (progress: Progress) => void,
): Promise<void> {
	let last: number | undefined;
	for await (const report of reports) {
		const update = progressOf(report) ?? {
			progress: (last ?? 0) + 1,
			message: typeof report === "string" ? report : writeJson(report, false),
		};
		if (last !== undefined && update.progress <= last) continue;
		last = update.progress;
		onProgress(update);
	}
}

function progressOf(report: unknown): Progress | undefined {
	if (Number.isFinite(report)) return { progress: report as number };
	const { done, progress = done, total, message } = Object(report) as Readonly<Record<string, unknown>>;
	if (!Number.isFinite(progress)) return undefined;
	return {
		progress: progress as number,
		...(Number.isFinite(total) && { total: total as number }),
		...(typeof message === "string" && { message }),
	};
}
