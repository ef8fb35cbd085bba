/** The commands for durable calls query their store and print runs and journals with these functions. */
import {
	type FoundRun,
	type JournalLine,
	lastError,
	openStore,
	type RunStore,
	valueBytes,
} from "@skein/durable/service";
import { KeepAlive } from "@skein/kernel";
import { UsageError } from "./parse-flags.js";
import { truncate } from "./printing.js";
import { formatValue, plainText } from "./terminal.js";

/** For how long the server may be unreachable. */
const CONNECT_TIMEOUT_MS = 5_000;
/** For how long the result of a run that has ended may be read. */
const READ_TIMEOUT_MS = 60_000;

type Settings = Parameters<typeof openStore>[0];

/** Runs a query on the store of durable calls. After an outage, the whole query is repeated. */
export function askStore<T>(durable: Settings, query: (store: RunStore) => Promise<T>): Promise<T> {
	return withConnection(durable, async (connection) => {
		const response = await connection.use(async (store) => {
			try {
				return { value: await query(store) };
			} catch (error) {
				// Any other error may come from the server.
				if (!(error instanceof UsageError)) throw error;
				return { refusal: error };
			}
		}, CONNECT_TIMEOUT_MS);
		if ("refusal" in response) throw response.refusal;
		return response.value;
	});
}

/** The same for a command that changes runs, and so must run once. It may only call methods, and each call is retried individually. */
export function useStore<T>(durable: Settings, command: (store: RunStore) => Promise<T>): Promise<T> {
	return withConnection(durable, (connection) => {
		const get =
			(_: RunStore, method: string) =>
			(...values: readonly unknown[]) =>
				connection.use((store) => Reflect.get(store, method).apply(store, values), CONNECT_TIMEOUT_MS);
		return command(new Proxy({} as RunStore, { get }));
	});
}

/** Keeps the process alive until the store is closed. */
async function withConnection<T>(
	durable: Settings,
	work: (connection: ReturnType<typeof openStore>) => Promise<T>,
): Promise<T> {
	const alive = new KeepAlive();
	alive.hold();
	const connection = openStore(durable);
	try {
		return await work(connection);
	} finally {
		await connection.close();
		alive.close();
	}
}

/** The fields that are printed. The others are internal, and differ between stores. */
const SHOWN = {
	open: "function contract calls key retries priority limit cron parent failures errors problem id since status due",
	finished: "status function key id since",
};

/** A run as `list --json` and `show` print it. */
export function shownRun(run: FoundRun): object {
	const fields: Record<string, unknown> = { ...run, due: dueOf(run) };
	const names = SHOWN[run.status === "completed" || run.status === "cancelled" ? "finished" : "open"].split(" ");
	return Object.fromEntries(names.flatMap((name) => (fields[name] === undefined ? [] : [[name, fields[name]]])));
}

/** A run as a row of the table of `list`. */
export function rowOf(run: FoundRun): Record<string, string> {
	const { key, function: name, status, since, failures = 0 } = run;
	const isFinished = status === "completed" || status === "cancelled";
	return {
		key: truncate(key),
		function: truncate(name),
		status,
		since,
		due: (isFinished ? undefined : dueOf(run)) ?? "",
		failures: String(isFinished ? 0 : failures),
		error: truncate(lastError(run) ?? "", 300),
	};
}

const dueOf = ({ due }: FoundRun): string | undefined => (due === undefined ? undefined : new Date(due).toISOString());

/** The result of a completed run, the arguments of an open or failed one, or the error if those were not retained. */
export async function storedValue(store: RunStore, { id, status }: FoundRun, args?: Uint8Array): Promise<object> {
	if (status !== "completed" && args !== undefined) return { arguments: valueBytes.toArguments(args) };
	if (status !== "completed" && status !== "failed") return {};
	const { bytes } = await store.ended(id, AbortSignal.timeout(READ_TIMEOUT_MS));
	return { [status === "completed" ? "result" : "error"]: bytes.length > 0 && valueBytes.toValue(bytes) };
}

/** Writes one line of the journal of a run. */
export const writeJournalLine = ({ at, what, name, ...outcome }: JournalLine): string => {
	const [how, result] = "error" in outcome ? ["failed with", outcome.error] : ["returned", outcome.value];
	const text =
		result instanceof Error
			? `${result.name}: ${result.message.replace(/\n\s*/g, " ")}`
			: formatValue(result, { breakLength: Number.POSITIVE_INFINITY });
	return plainText(`${at}  ${what} ${truncate(name)} ${what === "sleep" ? "ended" : `${how} ${text}`}`);
};
