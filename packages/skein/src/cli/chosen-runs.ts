/** Finds the runs that the arguments of `skein durable` mean: by an id, by a key, or by filters. */
import { type FoundRun, isRunId, type RunQuery, type RunStore, requireRun, runsWith } from "@skein/durable/service";
import { SkeinError } from "@skein/kernel";
import { UsageError } from "./parse-flags.js";
import { plainText } from "./terminal.js";

export interface Filters {
	readonly status?: string | undefined;
	readonly function?: string | undefined;
	readonly search?: string | undefined;
}

interface Choice {
	/** Whether finished runs are included. */
	readonly all: boolean;
	/** How many runs of each kind are returned. Default: 100, or all if there is a filter. */
	readonly limit: number | undefined;
	readonly filters: Filters;
}

interface Chosen {
	readonly runs: readonly FoundRun[];
	/** Whether the limit has left some out. */
	readonly hasMore: boolean;
}

type Kind = readonly RunQuery["status"][];

const LISTED: readonly Kind[] = [["running", "waiting"], ["sleeping"], ["failed"]];
const FINISHED: Kind = ["completed", "cancelled", "dismissed"];

const matches = (run: FoundRun, { function: id = run.function, search = "" }: Filters): boolean =>
	run.function === id && `${run.key}\n${run.problem ?? ""}\n${run.errors?.at(-1)?.message ?? ""}`.includes(search);

/** For a command that names a run and has filters, too. */
export async function requireMatch(store: RunStore, id: string, filters: Filters): Promise<void> {
	const run = await requireRun(store, id);
	if (!matches(run, filters) || run.status !== (filters.status ?? run.status))
		throw new UsageError(
			`${id} is a ${run.status} run of ${plainText(run.function)} that does not match the filters; nothing was changed`,
		);
}

/** The runs that match the filters, without duplicates. */
export async function chosenRuns(store: RunStore, { all, limit, filters }: Choice): Promise<Chosen> {
	const max = limit ?? (Object.values(filters).some((one) => one !== undefined) ? Number.POSITIVE_INFINITY : 100);
	// The store can only select by status.
	const toRead = (filters.function ?? filters.search) === undefined ? max + 1 : Number.POSITIVE_INFINITY;
	const isWanted = (status: Kind[number]): boolean =>
		filters.status === undefined || filters.status === (status === "dismissed" ? "failed" : status);
	const found = new Map<string, FoundRun>();
	let hasMore = false;
	for (const kind of all ? [...LISTED, FINISHED] : LISTED) {
		const runs: FoundRun[] = [];
		for await (const run of runsWith(store, kind.filter(isWanted), toRead)) if (matches(run, filters)) runs.push(run);
		if (kind === FINISHED) runs.sort((one, other) => Date.parse(one.since) - Date.parse(other.since));
		hasMore ||= runs.length > max;
		for (const run of runs.slice(0, max)) found.set(run.id, run);
	}
	return { runs: [...found.values()], hasMore };
}

/**
 * @param name an id or a key
 * @throws SKEIN_DURABLE_UNKNOWN
 */
export async function idOf(store: RunStore, name: string): Promise<string> {
	// The id of a call in a transaction stands for that of its run.
	if (isRunId(name)) return (await store.find(name))?.id ?? name;
	const [id, ...others] = await store.findByKey(name);
	if (id === undefined)
		throw new SkeinError("SKEIN_DURABLE_UNKNOWN", `no workflow run with the key ${JSON.stringify(name)} is stored`);
	if (others.length === 0) return id;
	const runs = await Promise.all([id, ...others].map((one) => requireRun(store, one)));
	const known = runs.map((one) => `${one.id} of ${plainText(one.function)}`).join(", ");
	throw new UsageError(`several runs have the key ${name}; use one of their ids: ${known}`);
}
