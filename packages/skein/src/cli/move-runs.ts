/** `skein durable move` copies all runs to another store, and reports what the target has. */
import { type MoveReport, moveRuns, openStore, type UseStore } from "@skein/durable/service";
import { KeepAlive, parseDuration, realClock } from "@skein/kernel";
import { UsageError } from "./parse-flags.js";
import { print, printError, printJson } from "./terminal.js";

/** For how long a store may be unreachable. */
const OUTAGE_TIMEOUT_MS = 10_000;

type Settings = Parameters<typeof openStore>[0];

export interface MoveFlags {
	readonly to?: string;
	readonly timeout?: string;
	readonly json?: boolean;
}

/** Returns the exit code, which is 1 unless the target has all runs. */
export async function moveCommand(from: Settings, { to, timeout = "10m", json }: MoveFlags): Promise<number> {
	if (to === undefined || !/^(?:file:.|postgres(?:ql)?:\/\/)/.test(to)) {
		const refusal = /^(?:nats|tls):/.test(to ?? "") ? "runs can be moved from NATS, but not to it; " : "";
		throw new UsageError(`${refusal}move needs --to file:<directory> or --to postgres://…`);
	}
	if (from.server === undefined && from.store === to)
		throw new UsageError("the source and the target are the same store; give --to another address");
	const waited = parseDuration(timeout as Parameters<typeof parseDuration>[0], "--timeout");
	const alive = new KeepAlive();
	alive.hold();
	const connections = [from, { ...from, server: undefined, store: to }].map((settings) => openStore(settings));
	const [source, target] = connections.map(
		(one): UseStore =>
			(ask) =>
				one.use(ask, OUTAGE_TIMEOUT_MS),
	);
	const onWait = (): void => printError(`the source is drained; waiting up to ${timeout} for its running runs`);
	try {
		const report = await moveRuns({ source: source!, target: target!, clock: realClock, timeout: waited, onWait });
		if (json === true) printJson(report, 2);
		else printReport(report);
		return report.missing === 0 && report.isSettled ? 0 : 1;
	} catch (error) {
		printError(
			"the move has stopped, and may have left both stores drained; correct the error below and repeat it, or run `skein durable resume`",
		);
		throw error;
	} finally {
		await Promise.all(connections.map((one) => one.close()));
		alive.close();
	}
}

function printReport({ runs, written, missing, problems, isSettled, isTargetDrained }: MoveReport): void {
	const counts = Object.entries(runs).sort();
	const total = counts.reduce((sum, [, count]) => sum + count, 0);
	const byStatus = counts.map(([status, count]) => `${count} ${status}`).join(", ");
	print(
		`the target has ${total} of ${total + missing} runs${total === 0 ? "" : ` (${byStatus})`}; ${written} written now`,
	);
	for (const { id, reason } of problems) printError(`${id} was not copied: ${reason}`);
	if (missing > problems.length) printError(`${missing - problems.length} more were not copied`);
	if (!isSettled) printError("the source keeps changing; stop the programs that use it, and repeat the move");
	print("the source still has its runs, and stays drained; if you resume it, they run in both stores");
	if (isTargetDrained)
		print("the target is drained: nodes take its runs after `skein durable resume --store <target>`");
}
