/** Tells maintenance from a call that can never be placed. */
import { UNSCHEDULABLE } from "./contract/cluster-view.js";
import type { Rejection } from "./contract/placement.js";
import type { SkeinError } from "./skein-error.js";

const isTemporary = ({ mayChange, taint }: Rejection): boolean => mayChange || taint?.key === UNSCHEDULABLE;

/** Whether the error is SKEIN_UNSCHEDULABLE, and some node would take the call without its cordon. @internal */
export function isDueToCordon({ code, details }: SkeinError): boolean {
	const { reasons = {} } = details as { reasons?: Readonly<Record<string, readonly Rejection[]>> };
	return code === "SKEIN_UNSCHEDULABLE" && Object.values(reasons).some((ofNode) => ofNode.every(isTemporary));
}
