/** The queries that pages of the dashboard send to the nodes, every second while a page is open. */
import type { CallDetails, FunctionDetails, Runtime } from "@skein/runtime";
import { callAt, type Spawnable } from "@skein/runtime/seam";
import { askEach } from "./ask-each.js";
import type { DayStep } from "./day-metrics.js";
import { mergeDays } from "./day-metrics.js";
import { inspectNodeDay, type Report, stopCalls } from "./diagnostic-queries.js";
import { describeInside, findChanges } from "./find-changes.js";
import { describeHealthy, findProblems, sumFunctions } from "./find-problems.js";
import { askAll, inspectCluster, listLinks } from "./introspection-service.js";
import { readLogs } from "./log-service.js";
import { mergeFailures, mergeFunctionDetails, mergeMaps, mergeTasks } from "./merge-reports.js";

/** A query or a change from a page. The response is sent as JSON. */
export type QueryHandler = (params: URLSearchParams) => Promise<unknown>;
/** Loads a function that every node can handle. It is loaded only when somebody opens the page. */
export type NodeList = () => Promise<Spawnable<[], unknown>>;

/** The maximum number of lines of one task that a page shows. */
const MAX_LOG_LINES = 200;
/** The maximum number of functions, and of tasks, that a page lists. */
const MAX_ROWS = 100;

/** @param lists the functions by the paths at which pages ask for them */
export function nodeQueries(runtime: Runtime, lists: Readonly<Record<string, NodeList>>): Map<string, QueryHandler> {
	return new Map<string, QueryHandler>([
		...Object.entries(lists).map(([path, load]): [string, QueryHandler] => [
			path,
			async () => askEach(runtime, runtime.nodes(), await load()),
		]),
		["/objects", () => askAll(runtime, "$skein/objects")],
		["/files", () => askAll(runtime, "$skein/files")],
		["/troubles", () => describeProblems(runtime)],
		["/function", (params) => describeFunction(runtime, params.get("id") ?? "")],
		["/day", (params) => describeDay(runtime, params.get("id") ?? "")],
		[
			"/node-day",
			async (params) =>
				(await askEach(runtime, [{ name: params.get("node") ?? "" }], inspectNodeDay)).answers[0]?.answer ?? [],
		],
		["/on", (params) => tasksOn(runtime, params.get("node") ?? "")],
		["/call", (params) => describeCall(runtime, params.get("id") ?? "")],
		["/links", async (params) => (await askEach(runtime, [{ name: params.get("node") ?? "" }], listLinks)).answers[0]],
		["/logs", async (params) => ({ lines: await logsOf(runtime, params.get("node") ?? "", params.get("task") ?? "") })],
	]);
}

async function describeProblems(runtime: Runtime): Promise<object> {
	const { answers, silent, denials } = await askAll<Report>(runtime, "$skein/report");
	const functions = sumFunctions(answers).slice(0, MAX_ROWS);
	const failures = mergeFailures(answers);
	const sentences = { troubles: findProblems(answers), changes: findChanges(answers), calm: describeHealthy(answers) };
	return { ...sentences, functions, failures, maps: mergeMaps(answers), silent, denials };
}

/** What pages can change by asking the nodes. */
export const nodeChanges = (runtime: Runtime): Map<string, QueryHandler> =>
	new Map([
		[
			"/stop",
			async (params) => {
				const name = params.get("function") ?? "";
				const { answers, silent, denials } = await askEach(runtime, runtime.nodes(), stopCalls, name);
				return { stopped: answers.reduce((sum, { answer }) => sum + answer, 0), silent, denials };
			},
		],
	]);

async function describeFunction(runtime: Runtime, id: string): Promise<object> {
	const { answers } = await askAll<FunctionDetails | undefined>(runtime, "$skein/function", id);
	return mergeFunctionDetails(answers);
}

async function describeDay(runtime: Runtime, id: string): Promise<object> {
	const { answers } = await askAll<readonly DayStep[]>(runtime, "$skein/day", id);
	return mergeDays(answers.map(({ answer }) => answer));
}

/** The calls of all programs that the node has, or had last. */
async function tasksOn(runtime: Runtime, node: string): Promise<object> {
	const filter = { node, most: MAX_ROWS };
	return mergeTasks([runtime.tasks(filter), ...(await inspectCluster(runtime, filter)).snapshots]);
}

/** Undefined if no program remembers the call. */
async function describeCall(runtime: Runtime, id: string): Promise<object | undefined> {
	const { answers } = await askAll<CallDetails | undefined>(runtime, "$skein/call", id);
	const details = answers.flatMap(({ answer }) => answer ?? [])[0];
	const { inside, task: { node } = {} } = details ?? {};
	return details && { ...details, ...(inside && node !== undefined && { inside: describeInside(node, inside) }) };
}

/** Returns the last lines that the task has written on that node. Rejects if the node does not keep logs. */
async function logsOf(runtime: Runtime, node: string, task: string): Promise<unknown[]> {
	if (!runtime.nodes().some(({ name }) => name === node))
		throw new Error(`Node ${node} is gone, and so are the logs of its tasks.`);
	const lines: unknown[] = [];
	const stream = callAt({ node }, { timeout: "5s" }, runtime.place()).spawnStream(readLogs, false, task);
	for await (const line of stream) lines.push(JSON.parse(line));
	return lines.slice(-MAX_LOG_LINES);
}
