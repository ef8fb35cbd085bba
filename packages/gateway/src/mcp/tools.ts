/**
 * Describes functions as tools for agents, and calls them. Each tool has a name that all agents can write, and its
 * arguments have the names of its parameters.
 */
import { SkeinError } from "@skein/kernel";
import { type JsonSchema, jsonSchema } from "@skein/macros/types";
import type { CallTerms } from "../call-terms.js";
import type { Client } from "../clients.js";
import { resultOnce } from "../http/kept-answers.js";
import { writeJson } from "../json/write-json.js";
import type { OfferedFunction } from "../offered-functions.js";

export interface Tool {
	readonly fn: OfferedFunction;
	/** What agents are told about the tool. */
	readonly description: {
		readonly name: string;
		readonly title: string;
		readonly description: string;
		readonly inputSchema: JsonSchema;
	};
	/**
	 * Returns the arguments in order.
	 * @throws SKEIN_CONTRACT_VIOLATION
	 */
	order(given: unknown): unknown[];
}

const MAX_NAME_LENGTH = 64;

export function toolsOf(functions: readonly OfferedFunction[]): ReadonlyMap<string, Tool> {
	const tools = new Map<string, Tool>();
	for (const fn of functions) {
		const plain = fn.id.replace(/[^A-Za-z0-9_-]+/g, "_").replace(/^[_-]+/, "");
		let name = plain.slice(-MAX_NAME_LENGTH);
		for (let number = 2; tools.has(name); number += 1) {
			const end = `_${number}`;
			name = plain.slice(-(MAX_NAME_LENGTH - end.length)) + end;
		}
		tools.set(name, toolOf(fn, name));
	}
	return tools;
}

function toolOf(fn: OfferedFunction, name: string): Tool {
	const { id, parameters, documentation, type } = fn;
	const { items, rest } = parameters;
	const names = items.map((_, at) => nameOf(fn.names[at], at));
	const restName = rest === undefined ? undefined : nameOf(fn.names[items.length], items.length);
	const types = [
		...items.map((one) => one.type),
		...(rest === undefined ? [] : [{ kind: "array", item: rest } as const]),
	];
	const all = [...names, ...(restName === undefined ? [] : [restName])];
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
				required: names.filter((_, at) => !items[at]!.optional),
				additionalProperties: false,
			},
		},
		order(given = {}) {
			const unknown = Object.keys(given as object).find((one) => !all.includes(one));
			if (unknown !== undefined)
				throw new SkeinError(
					"SKEIN_CONTRACT_VIOLATION",
					`${id}: unknown argument "${unknown}"; the arguments are ${all.join(", ")}`,
				);
			const values = given as Readonly<Record<string, unknown>>;
			const ordered = names.map((one) => values[one]);
			const others = restName === undefined ? undefined : values[restName];
			if (Array.isArray(others)) return [...ordered, ...others];
			return ordered.slice(0, ordered.findLastIndex((one) => one !== undefined) + 1);
		},
	};
}

/** Some parameters have a destructuring pattern in place of a name. */
const nameOf = (name: string | undefined, at: number): string =>
	name === undefined || !/^[A-Za-z$][\w$]*$/.test(name) ? `argument${at + 1}` : name;

/** The result has at most so many values of a stream. */
const MAX_VALUES = 1_000;
/** No agent would write longer arguments, in characters. */
const MAX_LENGTH = 1_000_000;

export interface Progress {
	readonly progress: number;
	readonly total?: number;
	readonly message?: string;
}

export interface ToolCall {
	readonly client: Client;
	readonly terms: CallTerms;
	/** Fires when nobody waits for the result any longer. */
	readonly signal: AbortSignal;
	/** Undefined if the agent has not asked for progress. */
	readonly tell: ((progress: Progress) => void) | undefined;
}

/**
 * Calls a tool for an agent, and tells it meanwhile what the task reports, or what its stream gives.
 * Resolves with the texts of the result. Rejects with the error of the function, or of its arguments.
 */
export async function callTool({ fn, order }: Tool, given: unknown, asked: ToolCall): Promise<string[]> {
	const { client, terms, signal, tell } = asked;
	const args = fn.read(order(given), MAX_LENGTH);
	const write = (value: unknown): string => (typeof value === "string" ? value : writeJson(value, fn.isPlain));
	signal.throwIfAborted();
	if (fn.result.kind === "stream") {
		const stream = fn.stream(args, terms);
		signal.addEventListener("abort", () => stream.abort());
		const texts: string[] = [];
		for await (const value of stream) {
			const message = write(value);
			texts.push(message);
			tell?.({ progress: texts.length, message });
			if (texts.length === MAX_VALUES)
				return [...texts, `The stream was truncated: these are its first ${MAX_VALUES} values.`];
		}
		return texts;
	}
	const call = (): ReturnType<typeof fn.call> => {
		const handle = fn.call(args, terms);
		if (tell !== undefined) void tellReports(handle.progress, tell);
		return handle;
	};
	const { key } = terms;
	if (key !== undefined)
		return [await resultOnce({ id: fn.id, client, key, type: "MCP", body: writeJson(args, false), call }, write)];
	const handle = call();
	signal.addEventListener("abort", () => handle.abort());
	return [write(await handle)];
}

/** The protocol wants a number that grows, so a report without one is counted, and one that is behind is left out. */
async function tellReports(reports: AsyncIterable<unknown>, tell: (progress: Progress) => void): Promise<void> {
	let last: number | undefined;
	for await (const report of reports) {
		const told = progressOf(report) ?? {
			progress: (last ?? 0) + 1,
			message: typeof report === "string" ? report : writeJson(report, false),
		};
		if (last !== undefined && told.progress <= last) continue;
		last = told.progress;
		tell(told);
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
