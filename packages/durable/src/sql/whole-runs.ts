/**
 * Reads and writes whole runs for `skein durable move`. A copy has a mark with the fingerprint of what was copied. So a later move can
 * tell whether the source has changed, or the copy, or both.
 */

import { createHash } from "node:crypto";
import { NOTHING } from "../journal/stored-journal.js";
import {
	type Imported,
	ITEM_COLUMNS,
	PAGE_BYTES,
	type WholeItem,
	type WholeRun,
	type WholeRunPage,
} from "../whole-run.js";
import { setSetting } from "./control-writes.js";
import type { Queries, Reader } from "./database.js";
import { headOf, isOpen, type RunRows, waitersOf } from "./run-rows.js";
import { ITEM, STATE } from "./tables.js";

const PAGE_RUNS = 500;
/** The condition for runs whose node has renewed its lease in time. It takes the time. */
const LEASED = `state = ${STATE.running} AND owner IN (SELECT id FROM skein.owners WHERE until > ?)`;

export const TRANSFER_READS = {
	async isBusy(db: Reader): Promise<boolean> {
		return (await db.all(`SELECT seq FROM skein.runs WHERE ${LEASED} LIMIT 1`, await db.now)).length > 0;
	},

	async hasMark(db: Reader, mark: string): Promise<boolean> {
		return (await db.all("SELECT value FROM skein.settings WHERE name = 'move' AND value = ?", mark)).length > 0;
	},

	async exportRuns(db: Reader, after: number): Promise<WholeRunPage> {
		const sizes = await db.all<{ seq: number; size: number }>(
			`SELECT seq, coalesce(length(args), 0) + coalesce(length(result), 0)
			+ (SELECT coalesce(sum(length(bytes)), 0) FROM skein.items WHERE run = seq) AS size
			FROM skein.runs WHERE seq > ? ORDER BY seq LIMIT ${PAGE_RUNS}`,
			after,
		);
		const page: number[] = [];
		for (let bytes = 0; page.length < sizes.length && bytes < PAGE_BYTES; bytes += sizes[page.length - 1]!.size)
			page.push(sizes[page.length]!.seq);
		const leased = await db.all<{ id: string }>(`SELECT id FROM skein.runs WHERE ${LEASED}`, await db.now);
		const ids = new Set(leased.map(({ id }) => id));
		const runs = (await readWhole(db, page)).map(({ run }) =>
			run.state === STATE.running && !ids.has(run.id) ? asLost(run) : run,
		);
		return { runs, problems: [], next: page.at(-1)?.toString() };
	},
};

export const TRANSFER_WRITES = {
	lastToken: async (rows: RunRows): Promise<number> => (await rows.tx.nextTokens(1))[0]!,

	setMark: (rows: RunRows, _: object, mark: string): Promise<void> => setSetting(rows, "move", mark),

	async importRuns(rows: RunRows, _: object, runs: readonly WholeRun[], token: number): Promise<readonly Imported[]> {
		await rows.tx.raiseToken(token);
		await rows.load(runs.map(({ id }) => id));
		await rows.flush();
		const present = await readWhole(
			rows.tx,
			runs.flatMap(({ id }) => rows.get(id)?.seq ?? []),
		);
		const byId = new Map(present.map((one) => [one.run.id, one]));
		const outcomes = runs.map((run) => compare(run, byId.get(run.id)));
		// A run that has changed while its page was read may be in it twice.
		await store(rows, [
			...new Map(runs.filter((_, at) => outcomes[at] === "copied").map((run) => [run.id, run])).values(),
		]);
		// The fingerprint of a run stays when another one begins to wait for it.
		for (const [at, run] of runs.entries())
			if (outcomes[at] === "known" && run.state !== STATE.pointer)
				for (const waiter of waitersOf(run)) rows.addWaiter(rows.get(run.id)!, waiter);
		return outcomes;
	},
};

interface Present {
	readonly run: WholeRun;
	/** The fingerprint that the run had when it was copied here. */
	readonly mark: string | undefined;
}

async function readWhole(db: Queries, numbers: readonly number[]): Promise<Present[]> {
	if (numbers.length === 0) return [];
	const rows = await db.all<Omit<WholeRun, "items"> & { readonly seq: number }>(
		"SELECT seq, id, state, due, since, queue, priority, token, signals, waiters, head, args, result FROM skein.runs WHERE seq IN (?) ORDER BY seq",
		numbers,
	);
	const items = new Map(numbers.map((seq): [number, WholeItem[]] => [seq, []]));
	const sql = `SELECT run, ${ITEM_COLUMNS.join(", ")} FROM skein.items WHERE run IN (?) ORDER BY run, kind, number`;
	for (const { run, ...item } of await db.all<WholeItem & { readonly run: number }>(sql, numbers))
		items.get(run)!.push(item);
	return rows.map(({ seq, ...row }) => ({
		run: { ...row, items: items.get(seq)!.filter(({ kind }) => kind !== ITEM.moved) },
		mark: items.get(seq)!.find(({ kind }) => kind === ITEM.moved)?.head,
	}));
}

/** What a node would make of a run whose lease has ended. */
function asLost(run: WholeRun): WholeRun {
	const { attempts, failures = 0, lost = 0 } = headOf(run);
	const head = JSON.stringify({ ...headOf(run), attempts: (attempts ?? failures) + 1, lost: lost + 1 });
	return { ...run, head, state: run.queue === "" ? STATE.waiting : STATE.ranked };
}

function compare(run: WholeRun, present: Present | undefined): Imported {
	if (present === undefined) return "copied";
	const [source, target] = [fingerprint(run), fingerprint(present.run)];
	if (present.mark === target) {
		const wasWoken = present.run.state === STATE.sleeping && run.state <= STATE.ranked;
		// A debounced call and a time of a schedule change nothing that is in the fingerprint.
		const wasRescheduled = run.state === STATE.sleeping && run.since > present.run.since;
		return source !== target || wasWoken || wasRescheduled ? "copied" : "known";
	}
	if (present.mark === source || source === target) return "known";
	// Both stores have got the same call, from a schedule for example. The second call with a key gets the first run.
	const isUntouched = isOpen(run) && run.token === 0 && run.items.length === 0 && headOf(run).cron === undefined;
	const hasSameArguments = Buffer.compare(run.args ?? NOTHING, present.run.args ?? NOTHING) === 0;
	return present.mark === undefined && isUntouched && hasSameArguments ? "known" : "conflict";
}

/** Changes with each attempt, signal, end and new call. It stays when a timer wakes the run, which happens in a drained store too. */
function fingerprint(run: WholeRun): string {
	const { generation, cron, failures, attempts } = headOf(run);
	const facts = [isOpen(run) ? "open" : run.state, run.token, run.signals, generation, cron, failures, attempts];
	const items = run.items.map(({ kind, number }) => [kind, number]);
	const hash = createHash("sha256").update(JSON.stringify([facts, items]));
	return hash.update(run.args ?? NOTHING).digest("base64");
}

async function store(rows: RunRows, runs: readonly WholeRun[]): Promise<void> {
	if (runs.length === 0) return;
	await rows.items.clear(runs.flatMap(({ id }) => rows.get(id)?.seq ?? []));
	for (const { items, ...run } of runs) {
		rows.save(Object.assign(rows.get(run.id) ?? rows.create(run.id, NOTHING), run));
		if (run.state === STATE.ranked)
			rows.filledQueues.set(run.queue, Math.max(run.priority, rows.filledQueues.get(run.queue) ?? run.priority));
		if (!isOpen(run)) rows.changed.add(run.id);
	}
	rows.hasWork = true;
	await rows.flush();
	const items = runs.flatMap((run) => {
		const mark = { kind: ITEM.moved, number: 0, since: rows.now, head: fingerprint(run), bytes: NOTHING };
		return [...run.items, mark].map((item) => [rows.get(run.id)!.seq, ...ITEM_COLUMNS.map((column) => item[column])]);
	});
	await rows.tx.insert("items", ["run", ...ITEM_COLUMNS], items);
	const functions = runs.flatMap((run) => (run.state === STATE.pointer ? [] : [headOf(run).function]));
	for (const name of [...new Set(functions)].sort())
		await rows.write("INSERT INTO skein.functions (id) VALUES (?) ON CONFLICT DO NOTHING", name);
}
