/**
 * For `skein check --durable`: finds the stored calls that the functions of the project can no longer run, because the arguments
 * do not fit, or no longer continue, because the code calls different steps than the run has recorded.
 */
import {
	awaitedSignal,
	findOrder,
	hasRuns,
	type JournalEntry,
	LOOKUP,
	type RunStore,
	readPurpose,
	runsWith,
	splitEntries,
} from "@skein/durable/service";
import {
	type GeneratedTypes,
	generateTypes,
	type Lock,
	projectWorkflows,
	type Workflow,
	type WorkflowAsk,
} from "@skein/macros/project";
import { matchContract } from "@skein/registry";
import { loadConfig } from "@skein/runtime/config";
import type { OpenedProject } from "./open-project.js";
import { truncate } from "./printing.js";
import { askStore } from "./stored-runs.js";
import { plainText } from "./terminal.js";

/** The maximum number of runs that one line names. */
const MAX_NAMED_RUNS = 5;
const OPEN = ["sleeping", "waiting", "running"] as const;

/** Returns a warning for each function and each reason. */
export async function checkStoredRuns(projects: readonly OpenedProject[], lock: Lock): Promise<readonly string[]> {
	const { durable } = await loadConfig({ flags: {} });
	if (durable === undefined || !hasRuns(durable))
		return [
			`no stored runs were checked, because there is no store at ${durable?.store}; name the deployed one in SKEIN_DURABLE_STORE`,
		];
	return askStore(durable, (store) => checkRuns(store, projects, lock));
}

async function checkRuns(store: RunStore, projects: readonly OpenedProject[], lock: Lock): Promise<readonly string[]> {
	const functions = projects.at(-1)!.functions;
	const types = new Map<string, GeneratedTypes>(functions.map((one) => [one.id, generateTypes(one, lock)]));
	const workflows = new Map(
		projects
			.flatMap(({ engine, described }) => projectWorkflows(engine, described))
			.flatMap((one) => [one.id, ...aliasesOf(one.options)].map((id) => [id, one.workflow] as const)),
	);
	const idsAt = (child: NonNullable<WorkflowAsk["child"]>): readonly string[] | undefined => {
		const isDeclared = ({ file, span }: (typeof functions)[number]): boolean =>
			file === child.file && span.start >= child.span.start && span.end <= child.span.end;
		const found = functions.find(isDeclared);
		return found && [found.id, ...aliasesOf(found.options)];
	};
	const packages = new Set(projects.flatMap(({ described }) => described.map(({ packageName }) => packageName)));
	const seen = new Set<string>();
	const unfit = new Map<string, number>();
	/** The keys of the runs, by their problem. */
	const changed = new Map<string, string[]>();
	// A run whose status changes meanwhile can be missed, so each status is read twice.
	for await (const { id, key, function: name, contract = "", calls = [] } of runsWith(store, [...OPEN, ...OPEN])) {
		if (seen.has(id)) continue;
		seen.add(id);
		const now = types.get(name);
		if (now !== undefined && matchContract({ contract, calls }, now) === "incompatible") {
			unfit.set(name, (unfit.get(name) ?? 0) + 1);
			continue;
		}
		const workflow = workflows.get(name);
		const isOurs = packages.has(name.slice(0, name.lastIndexOf("/")));
		const problem =
			workflow !== undefined
				? findChange(workflow, (await store.history(id))?.journal ?? [], idsAt)
				: now === undefined && isOurs
					? "no function has this id any more; if it was renamed, add the old id to its aliases"
					: undefined;
		if (problem === undefined) continue;
		const line = `${name}: ${problem}`;
		if (!changed.has(line)) changed.set(line, []);
		changed.get(line)!.push(key);
	}
	return [
		...[...unfit].map(
			([id, count]) =>
				`${id}: the types no longer match ${count} stored durable calls, which will wait for a node with the earlier version`,
		),
		...[...changed].map(([line, keys]) => `${line}; stored runs that cannot resume: ${namesOf(keys)}`),
	];
}

const aliasesOf = ({ aliases }: Readonly<Record<string, unknown>>): readonly string[] =>
	Array.isArray(aliases) ? aliases.map(String) : [];

const namesOf = (keys: readonly string[]): string =>
	keys
		.slice(0, MAX_NAMED_RUNS)
		.map((key) => plainText(truncate(key)))
		.join(", ") + (keys.length > MAX_NAMED_RUNS ? ` and ${keys.length - MAX_NAMED_RUNS} others` : "");

const GROUPS: ReadonlySet<string> = new Set<WorkflowAsk["group"]>(["step", "signal", "sleep", "call"]);

/**
 * Says why the function cannot continue what the run has stored. Returns undefined if its source shows no reason.
 */
function findChange(
	{ asks }: Workflow,
	journal: readonly JournalEntry[],
	idsAt: (child: NonNullable<WorkflowAsk["child"]>) => readonly string[] | undefined,
): string | undefined {
	const isLookup = ({ group, name }: JournalEntry): boolean => group === "call" && String(name).startsWith(LOOKUP);
	const all = splitEntries(journal).kept.filter((entry) => GROUPS.has(entry.group) && !isLookup(entry));
	// The run continues without the others.
	const stored = all.filter(findOrder(journal));
	const children = new Map(
		journal.flatMap((entry) => (entry.group === "child" ? [[entry.name, readPurpose(entry).function]] : [])),
	);
	const childOf = ({ group, name }: JournalEntry): string | undefined =>
		group === "call" ? children.get(name) : undefined;
	const fits = (ask: WorkflowAsk, entry: JournalEntry): boolean => {
		if (ask.group !== entry.group) return false;
		const child = childOf(entry);
		if (child !== undefined && ask.child !== undefined) return idsAt(ask.child)?.includes(child) ?? true;
		return ask.names.test(entry.group === "signal" ? awaitedSignal(entry) : String(entry.name));
	};
	for (const entry of stored) {
		const child = childOf(entry);
		const what = child === undefined ? `${entry.group} ${JSON.stringify(entry.name)}` : `a call of ${child}`;
		const places = asks.filter((ask) => fits(ask, entry));
		if (places.length === 0) return `${what} is in the journal, but the function no longer requests it`;
		const isBefore = (ask: WorkflowAsk): boolean =>
			ask.awaitedAt !== undefined &&
			places.every(({ file, span }) => file === ask.file && span.start >= ask.awaitedAt!);
		const earlier = asks.find((ask) => isBefore(ask) && !all.some((one) => fits(ask, one)));
		if (earlier !== undefined)
			return `${what} is in the journal, but the function requests ${earlier.group} ${JSON.stringify(earlier.name ?? "…")} before it`;
	}
	return undefined;
}
