/** The commands for durable calls ask their store, and print the journals of runs, with these functions. */
import { type JournalLine, openQueueServer, type RunQueue } from "@skein/durable/service";
import { KeepAlive } from "@skein/kernel";
import { UsageError } from "./parse-flags.js";
import { truncate } from "./printing.js";
import { formatValue, plainText } from "./terminal.js";

/** For how long the server may be unreachable. */
const CONNECT_TIMEOUT_MS = 5_000;

/** Asks the store of durable calls something. The command runs until the store has answered and is closed. */
export async function askQueue<T>(
	durable: Parameters<typeof openQueueServer>[0],
	question: (queue: RunQueue) => Promise<T>,
): Promise<T> {
	const alive = new KeepAlive();
	alive.hold();
	const server = openQueueServer(durable);
	try {
		const answer = await server.use(async (queue) => {
			try {
				return { value: await question(queue) };
			} catch (error) {
				// Any other error may be one of the server.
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
	const [how, result] = "error" in outcome ? ["failed with", outcome.error] : ["gave", outcome.value];
	const text =
		result instanceof Error
			? `${result.name}: ${result.message}`
			: formatValue(result, { breakLength: Number.POSITIVE_INFINITY });
	return plainText(`${at}  ${what} ${truncate(name)} ${what === "sleep" ? "is over" : `${how} ${text}`}`);
};
