/** The commands for durable calls query their store and print journals with these functions. */
import { type JournalLine, openQueueServer, type RunQueue } from "@skein/durable/service";
import { KeepAlive } from "@skein/kernel";
import { UsageError } from "./parse-flags.js";
import { truncate } from "./printing.js";
import { formatValue, plainText } from "./terminal.js";

/** For how long the server may be unreachable. */
const CONNECT_TIMEOUT_MS = 5_000;

/** Runs a query on the store of durable calls, and keeps the process alive until the store is closed. */
export async function askQueue<T>(
	durable: Parameters<typeof openQueueServer>[0],
	query: (queue: RunQueue) => Promise<T>,
): Promise<T> {
	const alive = new KeepAlive();
	alive.hold();
	const server = openQueueServer(durable);
	try {
		const answer = await server.use(async (queue) => {
			try {
				return { value: await query(queue) };
			} catch (error) {
				// Any other error may come from the server.
				if (!(error instanceof UsageError)) throw error;
				return { refusal: error };
			}
		}, CONNECT_TIMEOUT_MS);
		if ("refusal" in answer) throw answer.refusal;
		return answer.value;
	} finally {
		await server.close();
		alive.close();
	}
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
