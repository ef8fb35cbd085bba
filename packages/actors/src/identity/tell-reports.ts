/** The service functions that carry reports of the tells which keyed actors had in flight when they ended. Releases before 0.4.0 lack them. */
import { distributed } from "@skein/registry";
import { currentService, findCurrentTask, type NodeService, type RunningTask } from "@skein/runtime/seam";
import type { TellsLeft } from "../actor-call.js";
import type { ActivationAddress } from "./directory.js";
import { checkAccess } from "./identity.js";

/** The limit of each wait for the tells of an earlier activation, or for a report of them. */
export const ARRIVAL_TIMEOUT_MS = 5_000;
/** How long a report is retained. A tell that waits longer for the activation of its receiver fails. */
export const RETENTION_MS = 30_000;

export interface TellsReport extends ActivationAddress, TellsLeft {
	readonly actor: string;
}

export interface ReportHandlers {
	/** Called for an actor that ends on this node. Resolves when the owner of its id has the report, or after the timeout. */
	report(report: Omit<TellsReport, "host">): Promise<void>;
	add(reports: readonly TellsReport[]): void;
}

interface HasReports extends NodeService {
	identities(task: RunningTask): { readonly earlierTells: ReportHandlers };
}

/** Refuses a caller that may not call the classes of the actors. */
function hereFor(reports: readonly Pick<TellsReport, "actor">[]): ReportHandlers {
	for (const { actor } of reports) checkAccess(actor);
	return currentService<HasReports>().identities(findCurrentTask()!).earlierTells;
}

/** A thread calls this on its own node. */
export const reportTells = distributed(
	{ id: "skein/actors/report-tells", module: import.meta.url, service: "actors" },
	(report: Omit<TellsReport, "host">): Promise<void> => hereFor([report]).report(report),
);

export const NOTE_TELLS_ID = "skein/actors/note-tells";

/** Gives reports to the owner of their ids. */
export const noteTells = distributed(
	{ id: NOTE_TELLS_ID, module: import.meta.url, service: "actors" },
	(reports: readonly TellsReport[]): void => hereFor(reports).add(reports),
);
